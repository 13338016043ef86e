/** Commands whose streams are attached to this process: `rollcall run` and `rollcall exec`. */
import { randomBytes } from 'node:crypto';
import {
  type AttachedProcess,
  type Cluster,
  createOneOff,
  type DriverContext,
  type Engine,
  type EngineContainer,
  type ExecOptions,
  type FoundContainer,
  HOLDER_LABEL,
  oneOffContainers,
  rejectDuringRestore,
  requireData,
  TERMINAL_LABEL,
  type TemplateContainer,
} from '@rollcall/deploy';
import { hasExited, parseHolder, thisProcess } from '../lock/holder.ts';

/**
 * Starts a command as a node starts its app, with PORT. The extra execve also lets signals find a command that runs as
 * root in a non-root container, whose first process the kernel makes unreadable in /proc.
 */
const IN_CONTAINER = ['/opt/rollcall/bin/in-container', '-d', '.', '-p', 'ROLLCALL_PORT=none', '--'];

/** Starts a command in a one-off copy of a container. The engine removes the copy when the command exits. */
export async function startOneOff(
  { service, role, spec, imageId }: TemplateContainer,
  { command, env, user, hasTerminal, signal }: ExecOptions,
  context: DriverContext,
): Promise<AttachedProcess> {
  const { engine } = context;
  rejectDuringRestore(context, service);
  // A migration would create an empty database, which the next deploy would take for the lost one.
  if (service) await requireData([{ service, count: 1, spec }], {}, context);
  for (const { id } of abandonedContainers(context)) await engine.remove(id);
  const container = {
    node: `${service}-run-${randomBytes(4).toString('hex')}`,
    role,
    spec: { ...spec, env: { ...spec.env, ...env }, ...(user !== undefined && { user }) },
    imageId,
    oneOff: { command, attachment: { hasTerminal, holder: JSON.stringify(thisProcess('run')) } },
  };
  const id = await createOneOff(container, context);
  try {
    return await engine.processes.start(id, { hasTerminal, signal });
  } catch (error) {
    await engine.remove(id);
    throw error;
  }
}

/**
 * Selects the containers of killed `rollcall run` commands that would never exit. A running command without a terminal
 * has lost its stdin, and is left to finish.
 */
function abandonedContainers({ name, all }: Cluster): EngineContainer[] {
  return oneOffContainers(name, all).filter(({ labels, state }) => {
    const holder = parseHolder(labels[HOLDER_LABEL]);
    return holder && hasExited(holder) && (TERMINAL_LABEL in labels || state !== 'running');
  });
}

/** Starts a command in a running container. For a sidecar, that is the container of its app. */
export async function startExec(
  { id, spec, role }: FoundContainer,
  options: ExecOptions,
  engine: Engine,
): Promise<AttachedProcess> {
  if (role === 'plain' || spec?.app) return await engine.processes.exec(spec?.app?.name ?? id, options);
  return await engine.processes.exec(id, { ...options, command: [...IN_CONTAINER, ...options.command] });
}
