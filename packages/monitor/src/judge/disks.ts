import type { Disk } from '@rollcall/handler';
import type { Observation } from '../observe/observation.ts';
import type { State } from '../state.ts';
import { balancersOf, hasAllBalancers } from './balancers.ts';
import type { Finding, Findings } from './finding.ts';

const LOW_SHARE = 0.1;
/** A tenth of a large disk is plenty. */
const LOW_BYTES = 20e9;
/** The problem is over once this multiple of the threshold is free. */
const RECOVERY_FACTOR = 1.2;
/** A disk that fills up within this time of the warning gets no second message yet. */
const ESCALATION_MS = 3_600_000;

interface HostDisk {
  readonly host: string | undefined;
  readonly disk: Disk;
}

export function isFull(disk: Disk): boolean {
  return shortage(disk, 0.1) !== undefined;
}

/** The other hosts share their problems, because a balancer's name does not always identify its host. */
export function judgeDisks({ expected, incidents }: State, seen: Observation): Findings {
  const judgeGroup = (group: string, disks: readonly HostDisk[], isKnown: boolean): Findings => {
    const [lowKey, fullKey] = [`disk:${group} low`, `disk:${group} full`];
    const [lowSince, fullSince] = [lowKey, fullKey].map(
      (key) => incidents.find((each) => each.key === key)?.since,
    );
    const rest = isKnown && !disks.some(isTight) ? 'good' : 'unknown';
    const full = disks.find(({ disk }) => isFull(disk));
    const low = disks.find(({ disk }) => shortage(disk, 1));
    const isWarned = lowSince !== undefined && seen.now - lowSince < ESCALATION_MS;
    const isOnlyFull = lowSince === undefined && (full !== undefined || fullSince !== undefined);
    return [
      [lowKey, low && !isOnlyFull ? faultOf(low) : rest],
      [fullKey, full && !isWarned ? faultOf(full) : rest],
    ];
  };
  const own = seen.disks.map((disk) => ({ host: expected.host, disk }));
  const others = (expected.host === undefined ? [] : balancersOf(seen)).flatMap(({ name, report }) => {
    const host = expected.balancers.find(({ node }) => node === name)?.host ?? `the host of ${name}`;
    return report?.disk && host !== expected.host ? [{ host, disk: report.disk }] : [];
  });
  const mayBeOwn = ({ disk }: HostDisk) =>
    seen.disks.some(
      ({ bytes, freeBytes }) => bytes === disk.bytes && Math.abs(freeBytes - disk.freeBytes) < bytes / 200,
    );
  return [
    ...judgeGroup('own', own, own.length > 0),
    ...judgeGroup(
      'others',
      others.filter((each) => !mayBeOwn(each)),
      hasAllBalancers(expected, seen) && !others.some(isTight),
    ),
  ];
}

function isTight({ disk }: HostDisk): boolean {
  return shortage(disk, RECOVERY_FACTOR) !== undefined;
}

function faultOf({ host, disk }: HostDisk): Finding {
  const name = host ? `The disk of ${host}` : 'The disk';
  return {
    kind: 'disk',
    subject: host,
    text: `${name} is ${isFull(disk) ? '' : 'nearly '}full: ${shortage(disk, 1)}.`,
    resolution: `${name} has enough space again.`,
    delay: 2,
  };
}

/** Describes what is below a multiple of its threshold. A file system without a limit, such as Btrfs for inodes, reports 0. */
function shortage({ bytes, freeBytes, inodes, freeInodes }: Disk, factor: number): string | undefined {
  if (freeBytes < factor * Math.min(LOW_BYTES, LOW_SHARE * bytes))
    return `${sizeText(freeBytes)} of ${sizeText(bytes)} are free`;
  return freeInodes < factor * LOW_SHARE * inodes ? `${freeInodes} of ${inodes} inodes are free` : undefined;
}

function sizeText(bytes: number): string {
  return bytes < 1e9 ? `${Math.round(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`;
}
