import { programCode } from '@rollcall/churn';
import type { Stage, TestContainer } from '@rollcall/testkit';

/** The JSON report that the driver prints to stdout. Durations are in ms. */
export interface DriverReport {
  readonly sizes: readonly SizeReport[];
  readonly burst: {
    readonly joins: number;
    /** The time from the new view until HAProxy has the last server. */
    readonly ms: number;
    readonly reloads: number;
  };
}

export interface SizeReport {
  readonly servers: number;
  readonly changes: readonly ChangeReport[];
  /** The time to render haproxy.cfg, excluding validation by HAProxy. */
  readonly renderMs: readonly number[];
  /** Resident memory of the process that hosts the role, in bytes. */
  readonly handlerBytes: number;
  /** Resident memory of HAProxy's processes, in bytes. */
  readonly haproxyBytes: number;
}

export interface ChangeReport {
  readonly what: 'join' | 'drain' | 'leave';
  /** When the view changed, in µs on the monotonic clock that V8's profiles also use. */
  readonly fromUs: number;
  /** The time from the new view until HAProxy has applied it. */
  readonly ms: number;
  /** The CPU time of the handler process during the change. */
  readonly cpuMs: number;
}

export interface DriverOptions {
  readonly sizes: readonly number[];
  /** The number of changes of each kind at each size. */
  readonly rounds: number;
  readonly burst: number;
}

/**
 * Runs the driver in a container until it exits.
 * @param nodeFlags Node.js flags for the driver process
 * @returns the report and the exited container
 */
export async function drive(
  stage: Stage,
  options: DriverOptions,
  nodeFlags: readonly string[] = [],
): Promise<{ report: DriverReport; container: TestContainer }> {
  const container = await stage.run({
    image: 'rollcall/haproxy',
    // Run as root in the image's own directories, so that files are written where the balancer writes them.
    user: '0',
    cmd: ['node', ...nodeFlags, '/bench/driver.mjs', JSON.stringify(options)],
    files: { '/bench/driver.mjs': await programCode('@rollcall/bench/change-driver') },
  });
  const exitCode = await container.waitForExit();
  const { stdout, both } = await container.output();
  if (exitCode !== 0) throw new Error(`the driver exited with ${exitCode}:\n${both.slice(-4_000)}`);
  return { report: JSON.parse(stdout), container };
}
