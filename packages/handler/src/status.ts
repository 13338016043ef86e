import { isBackend, type Member, type View } from '@rollcall/membership';
import type { ServiceStatus } from '@rollcall/supervision';
import type { OutOfMemory } from './out-of-memory.ts';
import type { NodeIdentity } from './role.ts';

/**
 * `starting`: the agent has not responded yet. `drained`: the node is out of rotation and the drain has
 * finished.
 */
export type Phase = 'starting' | 'running' | 'draining' | 'drained' | 'stopped';

export interface MemberStatusLine {
  readonly name: string;
  readonly address: string;
  readonly status: Member['status'];
  readonly role?: string;
  readonly state?: string;
  /** Present only for backends. */
  readonly service?: string;
  /** Why the member is ignored, when its name or tags are invalid. */
  readonly refused?: string;
}

/** The contents of `/run/rollcall/status.json`. */
export interface NodeStatus {
  readonly node: string;
  /** The instance ID. */
  readonly boot: string;
  /** The role announced to the cluster: `backend`, `balancer`, `member`, ... */
  readonly role: string;
  /** The name of its role package: `webapp`, `static`, `balancer`, ... */
  readonly type: string;
  readonly phase: Phase;
  readonly members: readonly MemberStatusLine[];
  readonly services: readonly ServiceStatus[];
  /** Why the node is unhealthy. */
  readonly problem?: string;
  /** Absent until the kernel kills a process of the container for lack of memory. */
  readonly outOfMemory?: OutOfMemory;
  /** The `status()` of the role. */
  readonly roleStatus: unknown;
}

export interface StatusParts {
  readonly identity: NodeIdentity;
  readonly role: string;
  readonly type: string;
  readonly phase: Phase;
  readonly view: View | undefined;
  readonly services: readonly ServiceStatus[];
  readonly problem: string | undefined;
  readonly outOfMemory?: OutOfMemory | undefined;
  readonly roleStatus: unknown;
}

export function nodeStatus(parts: StatusParts): NodeStatus {
  return {
    node: parts.identity.name,
    boot: parts.identity.boot,
    role: parts.role,
    type: parts.type,
    phase: parts.phase,
    members: parts.view?.members.map(memberLine) ?? [],
    services: parts.services,
    ...(parts.problem === undefined ? {} : { problem: parts.problem }),
    ...(parts.outOfMemory && { outOfMemory: parts.outOfMemory }),
    roleStatus: parts.roleStatus ?? null,
  };
}

function memberLine(member: Member): MemberStatusLine {
  const { name, address, status } = member;
  if ('refused' in member) return { name, address, status, refused: member.refused };
  const { tags } = member;
  const backend = isBackend(tags) ? { state: tags.state, service: tags.service } : {};
  return { name, address, status, role: tags.role, ...backend };
}

/**
 * Returns a problem if a node that started later has the same name. That node counts as this node's next
 * instance, so it receives all requests.
 */
export function duplicateNameProblem(
  { name, boot }: Pick<NodeIdentity, 'name' | 'boot'>,
  view: View | undefined,
): string | undefined {
  const known = view?.members.find((member) => member.name === name);
  if (known?.status !== 'alive' || 'refused' in known || known.tags.boot === boot) return undefined;
  return `another node, at ${known.address}, is also named ${name} and receives all requests; give each node a unique ROLLCALL_NODE or host name`;
}
