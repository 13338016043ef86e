import { currentRecords } from './agent-name.ts';
import { ipLiteral } from './endpoint.ts';
import { escapeNodeName, isNodeName } from './node-name.ts';
import { parseTags, type Tags } from './tags.ts';
import type { MemberRecord } from './wire.ts';

/** `leaving` and `left` are announced by the node itself; `failed` is what the others suspect. */
export type MemberStatus = 'alive' | 'leaving' | 'left' | 'failed';

/**
 * A node as the local agent knows it. `refused` explains why its name or tags were rejected; such a member is
 * displayed, with its name escaped, but never acted on. With `isPending`, it is rejected only until its
 * details arrive.
 */
export type Member = {
  name: string;
  /** An IP literal, IPv4 or IPv6, without brackets. */
  address: string;
  status: MemberStatus;
} & ({ tags: Tags } | { refused: string; isPending?: true });

/** The members of the cluster, including this node, sorted by name. */
export interface View {
  members: readonly Member[];
}

const STATUSES: readonly string[] = ['alive', 'leaving', 'left', 'failed'] satisfies MemberStatus[];

/**
 * Converts an agent's records to views. An unchanged member keeps its object identity, which makes refreshes
 * cheap in large clusters.
 */
export class ViewReader {
  #known: ReadonlyMap<string, { readonly record: MemberRecord; readonly member: Member }> = new Map();

  /** An invalid record becomes a rejected member and does not affect the others. */
  read(records: readonly MemberRecord[]): View {
    // Serf gives a name that only appeared in a message the status `none`.
    const members = currentRecords(records.filter(({ Status }) => STATUSES.includes(Status)));
    const known = new Map<string, { record: MemberRecord; member: Member }>();
    for (const [node, record] of members) {
      const before = this.#known.get(node);
      const isKnown = before !== undefined && isSame(before.record, record);
      known.set(node, { record, member: isKnown ? before.member : memberOf(node, record) });
    }
    this.#known = known;
    return { members: [...known.values()].map(({ member }) => member).sort(compareNames) };
  }
}

function isSame(one: MemberRecord, other: MemberRecord): boolean {
  const tags = Object.entries(one.Tags);
  return (
    one.Status === other.Status &&
    Buffer.compare(one.Addr, other.Addr) === 0 &&
    tags.length === Object.keys(other.Tags).length &&
    tags.every(([key, value]) => other.Tags[key] === value)
  );
}

function memberOf(name: string, record: MemberRecord): Member {
  const status = record.Status as MemberStatus;
  const address = ipLiteral(record.Addr);
  if (!isNodeName(name)) {
    const refused = 'its name is not 1-63 letters, digits and ._-';
    return { name: escapeNodeName(name), address: address ?? '', status, refused };
  }
  if (address === undefined) {
    return { name, address: '', status, refused: 'its address is neither IPv4 nor IPv6' };
  }
  return { name, address, status, ...parseTags(record.Tags) };
}

/** Orders by code units: the same on every node, whatever its locale. */
export function compareNames(a: { name: string }, b: { name: string }): number {
  return a.name < b.name ? -1 : a.name > b.name ? 1 : 0;
}

/** Whether a member is a live balancer. A rejected member never is, because its role is unknown. */
export function isLiveBalancer(member: Member): boolean {
  return member.status === 'alive' && 'tags' in member && member.tags.role === 'balancer';
}
