/** Runs shell scripts on a server, for what its engine cannot do. Each address starts with `ssh://`. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { destinationArguments, parseSshTarget, scriptArguments } from './command.ts';
import { LOGIN_TIMEOUT_MS } from './session.ts';

/**
 * Prints the script's output to this process's stderr.
 *
 * @param hasTerminal lets ssh and sudo prompt on this process's terminal
 * @returns whether it succeeded
 */
export async function runOnServer(address: string, script: string, hasTerminal: boolean): Promise<boolean> {
  const args = scriptArguments(parseSshTarget(new URL(address)), script, hasTerminal);
  const [code] = await once(spawn('ssh', args, { stdio: [hasTerminal ? 0 : 'ignore', 2, 2] }), 'exit');
  return code === 0;
}

/** @returns the script's stdout; empty if the server does not run it, as with a key that is restricted to Docker */
export async function readFromServer(address: string, script: string): Promise<string> {
  return await outputOf(scriptArguments(parseSshTarget(new URL(address)), script, false));
}

/** The host to which ssh connects, which differs from that in the address for an alias. */
export async function configuredHost(address: string): Promise<string | undefined> {
  return /^hostname (\S+)/m.exec(
    await outputOf(['-G', ...destinationArguments(parseSshTarget(new URL(address)))]),
  )?.[1];
}

function outputOf(args: readonly string[]): Promise<string> {
  return new Promise((resolve) =>
    execFile('ssh', args, { timeout: LOGIN_TIMEOUT_MS }, (_, stdout) => resolve(stdout)).stdin?.end(),
  );
}
