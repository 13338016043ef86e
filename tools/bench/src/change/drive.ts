import { programCode } from '@rollcall/churn';
import type { Stage, TestContainer } from '@rollcall/testkit';

/** What the driver in the container prints to standard output, as JSON. All times in ms. */
export interface DriverReport {
  readonly sizes: readonly SizeReport[];
  readonly burst: {
    readonly joins: number;
    /** From the new view to the last of the servers being there. */
    readonly ms: number;
    readonly reloads: number;
  };
}

export interface SizeReport {
  readonly servers: number;
  readonly changes: readonly ChangeReport[];
  /** Making the text of haproxy.cfg, without HAProxy's own check of it. */
  readonly renderMs: readonly number[];
  /** Resident memory of the process that hosts the role, in bytes. */
  readonly handlerBytes: number;
  /** Resident memory of HAProxy's processes, in bytes. */
  readonly haproxyBytes: number;
}

export interface ChangeReport {
  readonly what: 'join' | 'drain' | 'leave';
  /** When the view was new, in µs of the monotonic clock, which V8's profiles use, too. */
  readonly fromUs: number;
  /** From the new view to HAProxy having applied it. */
  readonly ms: number;
  /** Processor time of the handler's process meanwhile. */
  readonly cpuMs: number;
}

/** What the driver is to do. */
export interface DriverOptions {
  readonly sizes: readonly number[];
  /** Changes of each kind at each size. */
  readonly rounds: number;
  readonly burst: number;
}

/**
 * Runs the driver in a container to its end.
 *
 * @param nodeFlags for the driver's process
 * @returns what it reports, and the container, which has ended
 */
export async function drive(
  stage: Stage,
  options: DriverOptions,
  nodeFlags: readonly string[] = [],
): Promise<{ report: DriverReport; container: TestContainer }> {
  const container = await stage.run({
    image: 'rollcall/haproxy',
    // Over the image's own directories, so that everything is written where the balancer writes it.
    user: '0',
    cmd: ['node', ...nodeFlags, '/bench/driver.mjs', JSON.stringify(options)],
    files: { '/bench/driver.mjs': await programCode('@rollcall/bench/change-driver') },
  });
  const exitCode = await container.waitForExit();
  const { stdout, both } = await container.output();
  if (exitCode !== 0) throw new Error(`the driver exited with ${exitCode}:\n${both.slice(-4_000)}`);
  return { report: JSON.parse(stdout), container };
}
