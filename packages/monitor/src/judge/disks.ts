import type { Disk } from '@rollcall/handler';
import type { Observation } from '../observe/observation.ts';
import type { Expected } from '../protocol.ts';
import { balancersOf, hasAllBalancers } from './balancers.ts';
import type { Finding } from './finding.ts';

const LOW_SHARE = 0.1;
/** A tenth of a large disk is plenty. */
const LOW_BYTES = 20e9;
/** The problem is over once this multiple of the threshold is free. */
const RECOVERY_FACTOR = 1.2;

export function isFull(disk: Disk): boolean {
  return shortage(disk, 0.1) !== undefined;
}

/** All hosts share one problem, because a balancer's name does not always identify its host. */
export function judgeDisks(expected: Expected, seen: Observation): Finding {
  const hasHosts = expected.balancers.some(({ host }) => host);
  const others = (hasHosts ? balancersOf(seen) : []).flatMap(({ name, report }) => {
    const host = expected.balancers.find(({ node }) => node === name)?.host ?? `the host of ${name}`;
    return report?.disk ? [{ host, disk: report.disk }] : [];
  });
  const disks = [...seen.disks.map((disk) => ({ host: expected.host, disk })), ...others];
  const low = disks.find(({ disk }) => shortage(disk, 1));
  if (low) {
    return {
      kind: 'disk',
      subject: low.host,
      text: `The disk${low.host ? ` of ${low.host}` : ''} is ${isFull(low.disk) ? '' : 'nearly '}full: ${shortage(low.disk, 1)}.`,
      resolution: 'The disk has enough space again.',
      delay: 2,
    };
  }
  const isKnown = seen.disks.length > 0 && (!hasHosts || hasAllBalancers(expected, seen));
  return isKnown && !disks.some(({ disk }) => shortage(disk, RECOVERY_FACTOR)) ? 'good' : 'unknown';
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
