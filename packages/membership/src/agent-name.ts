import { isNodeName } from './node-name.ts';
import type { MemberRecord } from './wire.ts';

/** Nodes of earlier versions reject longer names. */
const MAX_LENGTH = 63;

/**
 * Returns the Serf name of a node's agent: `NODE.INSTANCE`, which makes each instance a separate member.
 * Otherwise, for 40-60 s after a node is killed, Serf would treat its name at a new address as a conflict.
 *
 * @param instanceId increases with each start of the node
 */
export function agentName(node: string, instanceId: string): string {
  const name = `${node}.${instanceId}`;
  return name.length <= MAX_LENGTH ? name : node;
}

/** Extracts the instance ID from the name of an agent that has no tags yet. */
const INSTANCE_ID = /\.([0-9a-f]{12})$/;

/**
 * Returns a member's node name by stripping the instance ID, which is also in its tags. Agents of earlier
 * versions use the plain node name.
 */
export function nodeNameOf({ Name, Tags }: Pick<MemberRecord, 'Name' | 'Tags'>): string {
  return withoutInstance(Name, Tags['boot'] ?? INSTANCE_ID.exec(Name)?.[1] ?? '');
}

/** Returns the node name, given either a node name or an agent name. */
export function withoutInstance(name: string, instanceId: string): string {
  const end = `.${instanceId}`;
  const node = name.slice(0, -end.length);
  return instanceId !== '' && name.endsWith(end) && isNodeName(node) ? node : name;
}

/**
 * Returns one record per node, keyed by node name. If a node has several instances, the latest live one wins:
 * the others were killed, even if Serf has not detected that yet.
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
  // Earlier versions have no instance ID in the name, and their IDs do not increase over time.
  if (one.Name.length !== other.Name.length) return one.Name.length > other.Name.length;
  return one.Name > other.Name;
}

function isPresent({ Status }: MemberRecord): boolean {
  return Status === 'alive' || Status === 'leaving';
}
