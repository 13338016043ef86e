/** Identifies the process that holds a lock or a one-off container, so that others can clean up after it. */
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname, userInfo } from 'node:os';
import * as v from 'valibot';

const holderLabel = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    command: v.string(),
    user: v.string(),
    host: v.string(),
    pid: v.number(),
    /** Identifies the PID namespace; undefined on systems without one. */
    processes: v.exactOptional(v.string()),
  }),
);
export type Holder = v.InferOutput<typeof holderLabel>;

export function parseHolder(label: string | undefined): Holder | undefined {
  const parsed = v.safeParse(holderLabel, label);
  return parsed.success ? parsed.output : undefined;
}

export function thisProcess(command: string): Holder {
  const processes = visibleProcesses();
  const { pid } = process;
  return { command, user: userName(), host: hostname(), pid, ...(processes !== undefined && { processes }) };
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // The user has no name, which is common in containers.
    return `user ${process.getuid?.() ?? '?'}`;
  }
}

/** Whether the process has certainly exited. */
export function hasExited({ pid, processes }: Holder): boolean {
  if (processes === undefined || processes !== visibleProcesses()) return false;
  try {
    process.kill(pid, 0);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH';
  }
}

/** Combines the boot ID and the PID namespace, so it is equal for processes that can see each other. */
function visibleProcesses(): string | undefined {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    return `${boot} ${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return undefined;
  }
}
