import { isNodeName } from './node-name.ts';
import type { MemberRecord } from './wire.ts';

/** An agent of an earlier release rejects a longer name. */
const MAX_LENGTH = 63;

/**
 * The name of a node's agent in Serf: `NODE.INSTANCE`, so that each start of a node is a member of its own. For 40-60 s
 * after a node was killed, Serf takes its name at another address for a conflict.
 *
 * @param instanceId a later start of the node has a greater one
 */
export function agentName(node: string, instanceId: string): string {
  const name = `${node}.${instanceId}`;
  return name.length <= MAX_LENGTH ? name : node;
}

/** For an agent that has no tags yet. */
const INSTANCE_ID = /\.([0-9a-f]{12})$/;

/**
 * The name of a member's node. Its tags have the instance ID, too; an agent of an earlier Rollcall has the node's own
 * name.
 */
export function nodeNameOf({ Name, Tags }: Pick<MemberRecord, 'Name' | 'Tags'>): string {
  return withoutInstance(Name, Tags['boot'] ?? INSTANCE_ID.exec(Name)?.[1] ?? '');
}

/** The name of a node, given that or the name of its agent. */
export function withoutInstance(name: string, instanceId: string): string {
  const end = `.${instanceId}`;
  const node = name.slice(0, -end.length);
  return instanceId !== '' && name.endsWith(end) && isNodeName(node) ? node : name;
}

/**
 * One record for each node, by its name. Of several starts of a node it is the latest that is alive: the others were
 * killed, and may not be known to have failed yet.
 */
export function currentRecords(records: readonly MemberRecord[]): ReadonlyMap<string, MemberRecord> {
  const current = new Map<string, MemberRecord>();
  for (const record of records) {
    const node = nodeNameOf(record);
    const other = current.get(node);
    if (!other || isLater(record, other)) current.set(node, record);
  }
  return current;
}

function isLater(one: MemberRecord, other: MemberRecord): boolean {
  if (isPresent(one) !== isPresent(other)) return isPresent(one);
  // An earlier Rollcall has no instance ID in the name, and none that grows with time.
  if (one.Name.length !== other.Name.length) return one.Name.length > other.Name.length;
  return one.Name > other.Name;
}

function isPresent({ Status }: MemberRecord): boolean {
  return Status === 'alive' || Status === 'leaving';
}
