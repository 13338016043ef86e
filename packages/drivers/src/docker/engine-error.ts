import { CliError, msg, suggest } from '@rollcall/deploy';
import { SshError, statusOf } from '@rollcall/docker';

const UNREACHABLE_CODES = new Set([
  'ECONNREFUSED',
  'ENOENT',
  'EACCES',
  'ECONNRESET',
  'EPIPE',
  'ENOTFOUND',
  'ETIMEDOUT',
]);

/** Translates a failed API call into a `CliError`. */
export function engineError(host: string, what: string, error: unknown): CliError {
  if (error instanceof SshError) {
    const message = `the SSH connection to ${host} failed: ${error.message}`;
    return new CliError('ENGINE_ABSENT', message, { advice: error.advice, cause: error });
  }
  const { code } = error as NodeJS.ErrnoException;
  if (statusOf(error) === undefined && UNREACHABLE_CODES.has(code ?? '')) {
    return new CliError('ENGINE_ABSENT', `the engine at ${host} is no longer responding (${code})`, {
      advice: 'Check that it is running, then run the same command again to resume.',
      cause: error,
    });
  }
  const words = engineMessage(error);
  if (isPortTaken(words)) {
    return new CliError('PORT_TAKEN', `the engine could not ${what}: ${words}`, {
      advice: 'Stop the program that uses the port, or choose another port, such as with --http or --stats.',
      cause: error,
    });
  }
  return new CliError('ENGINE_FAILED', `the engine could not ${what}: ${words}`, {
    advice: adviceFor(words),
    cause: error,
  });
}

function adviceFor(message: string) {
  if (isOutOfSubnets(message))
    return "Remove unused networks, or add a range to `default-address-pools` in the engine's daemon.json.";
  // The host had the address when the balancer was created, and has since moved to another network.
  if (/cannot assign requested address/i.test(message))
    return msg`The host does not have that address. Choose another with ${suggest('up --bind ADDRESS')} or \`--stats-bind ADDRESS\`.`;
  // Docker 29.5.1 to 29.8.1, and older versions with their security patches (moby#53716).
  if (/^openat .*: read-only file system/.test(message))
    return 'This version of Docker fails if a file is mounted inside a read-only mount. Upgrade it, or remove `:ro` from the outer mount.';
  return [];
}

/** Whether a message of Docker, Podman or the kernel reports a port that is in use. */
export function isPortTaken(message: string): boolean {
  return /port is already allocated|address already in use|bind.*failed|proxy already running/i.test(message);
}

/** Whether Docker's address pools are used up. Version 27 changed the message. */
export function isOutOfSubnets(message: string): boolean {
  return /non-overlapping IPv4 address pool|pools have been fully subnetted/i.test(message);
}

/** Podman reports these causes if a container exits before or during an exec. */
const EXITED_CAUSES = ['container state improper', 'no such exec session'];
/** Docker's message if a container exits between the creation and the start of an exec. */
const EXITED_MESSAGE = /\bContainer \w+ is not running\b/i;

/** Whether an exec failed because the container is not running. Engines may respond with 500 in that case. */
export function isNotRunning(error: unknown): boolean {
  const { json } = error as { json?: { cause?: string } };
  if ([404, 409].includes(statusOf(error) ?? 0)) return true;
  return EXITED_CAUSES.includes(json?.cause ?? '') || EXITED_MESSAGE.test(engineMessage(error));
}

/** The engine's own message, without the client's additions. */
function engineMessage(error: unknown): string {
  const { json } = error as { json?: { message?: string } };
  const words = json?.message ?? (error as Error).message;
  return words.replace(/^\(HTTP code \d+\) [\w ]+ - /, '').trim();
}
