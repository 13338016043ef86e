/** The versions of Docker with a Swarm fault that affects Rollcall. */
import type { SwarmHost } from './model.ts';

interface Fault {
  /** The first version with the fault, and the first without. */
  readonly range: readonly [from: string, until: string];
  readonly effect: string;
  /** The number of the report in moby/moby. */
  readonly issue: number;
  readonly needsEncryption?: true;
}

const FAULTS: readonly Fault[] = [
  { range: ['28.2.2', '28.3.0'], effect: 'drops some traffic between hosts', issue: 50129 },
  { range: ['29.0.0', '29.0.1'], effect: 'breaks DNS in containers', issue: 51491 },
  {
    range: ['29.1.0', '29.2.1'],
    effect: 'exchanges no encrypted traffic with other versions',
    issue: 51798,
    needsEncryption: true,
  },
  { range: ['29.0.0', '29.8.0'], effect: 'loses DNS names after a short partition', issue: 53141 },
  { range: ['29.8.0', '29.8.1'], effect: "keeps a task from reaching its own host's address", issue: 53713 },
];

export function versionProblems(
  { engineVersion }: Pick<SwarmHost, 'engineVersion'>,
  isEncrypted: boolean,
): string[] {
  const [version] = /^\d+\.\d+\.\d+/.exec(engineVersion) ?? [];
  if (version === undefined) return [];
  const isAtLeast = (other: string) => version.localeCompare(other, 'en', { numeric: true }) >= 0;
  return FAULTS.filter(({ range: [from, until] }) => isAtLeast(from) && !isAtLeast(until))
    .filter(({ needsEncryption }) => isEncrypted || !needsEncryption)
    .map(
      ({ effect, issue }) =>
        `Docker ${version} ${effect} (https://github.com/moby/moby/issues/${issue}); install another version`,
    );
}
