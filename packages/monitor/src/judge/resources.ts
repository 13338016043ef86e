/** Kills for memory on the monitor's host, and lasting pressure on its memory and CPU. */

import { busyShare, type HostUsage } from '@rollcall/handler';
import { type Finding, type Findings, isFault, MINUTE } from './finding.ts';

/** A problem starts at the first share, and is over below the second. */
const THRESHOLDS = { memory: [0.93, 0.88], cpu: [0.95, 0.8] } as const;

export function judgeResources(before: HostUsage | undefined, now: HostUsage | undefined): Findings {
  if (!now) return [];
  if (!before) return [['resources', 'unknown']];
  const pressure = (kind: keyof typeof THRESHOLDS, name: string, share: number, delay: number): Finding => {
    const [start, end] = THRESHOLDS[kind];
    if (!(share >= start)) return share < end ? 'good' : 'unknown';
    const text = `The server is short of ${name}: ${Math.round(share * 100)}% is in use.`;
    return { kind, text, resolution: `The server has enough ${name} again.`, delay };
  };
  const kill = {
    kind: 'out-of-memory',
    text: "A process on the server, possibly another app's, was killed for lack of memory.",
    resolution: 'No more processes were killed for lack of memory.',
    delay: 1,
    recovery: 10 * MINUTE,
  };
  return [
    ['resources:kills', now.kills > before.kills ? kill : 'good'],
    ['resources:memory', pressure('memory', 'memory', 1 - now.availableBytes / now.memoryBytes, 5 * MINUTE)],
    ['resources:cpu', pressure('cpu', 'CPU time', busyShare(before, now), 15 * MINUTE)],
  ];
}

/** A container that runs on a starved host, and responds late, is not down. */
export function asOverload(service: string, finding: Finding): Finding {
  if (!isFault(finding) || finding.kind !== 'down') return finding;
  const text = `${service} responds too slowly, while the server is short of memory or CPU time.`;
  return { ...finding, kind: 'overload', text, resolution: `${service} responds again.`, delay: 5 * MINUTE };
}
