import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { alertsIn } from './output.ts';

const run = promisify(execFile);

/** Returns why a configuration file is invalid, or undefined. Throws if the check itself fails. */
export async function checkConfiguration(path: string): Promise<string | undefined> {
  try {
    await run('/usr/sbin/haproxy', ['-c', '-f', path]);
    return undefined;
  } catch (error) {
    const { code, stdout, stderr } = error as { code?: unknown; stdout?: string; stderr?: string };
    // HAProxy exits with 1 for an invalid file, and with 2 for one without a "bind" line. Any other code is a failure
    // of the check.
    if (code === 1 && stderr) return alertsIn(stderr);
    if (code === 2 && stdout?.includes('no listener'))
      return 'it has no "bind" line, so HAProxy would not listen on any port';
    throw error;
  }
}
