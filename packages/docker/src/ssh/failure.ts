/** Explains why an SSH session to an engine ended. */
import { stripVTControlCharacters } from 'node:util';
import { SshError } from '../errors.ts';
import { loginArguments, type SshTarget } from './command.ts';

/** Matches the "command not found" messages of bash, dash, zsh and fish. */
const NO_DOCKER = /docker: (?:command )?not found|(?:command not found|unknown command): docker/i;
const NO_ACCESS = /dial unix .*permission denied|permission denied while trying to connect/i;
const NOT_RUNNING = /dial unix .*(?:no such file|connection refused)|cannot connect to the docker daemon/i;

/** https://docs.docker.com/engine/install/ubuntu/#install-using-the-convenience-script, which calls sudo itself. */
const INSTALL = 'curl -fsSL https://get.docker.com | sh';
const JOIN_GROUP = 'sudo usermod -aG docker $USER';

/**
 * The last line of stderr is the error; the lines before it are details, such as a changed host key.
 *
 * @param fallback the message if ssh printed nothing
 */
export function connectionFailure(target: SshTarget, stderr: string, fallback: string): SshError {
  const ssh = `ssh ${loginArguments(target)}`;
  const onServer = (script: string) => `  ssh -t ${loginArguments(target)} '${script}'`;
  if (NO_DOCKER.test(stderr)) {
    const script = target.user === 'root' ? INSTALL : `${INSTALL} && ${JOIN_GROUP}`;
    return new SshError('Docker is not installed on the server', ['Install it:', onServer(script)], 'docker');
  }
  const { message, details } = parse(stderr, fallback);
  if (NO_ACCESS.test(stderr)) {
    return new SshError(message, ['Add the user to the docker group:', onServer(JOIN_GROUP)]);
  }
  if (NOT_RUNNING.test(stderr) && target.socket === '') {
    return new SshError(message, ['Start Docker:', onServer('sudo systemctl enable --now docker')]);
  }
  const isUnknownHost = /host key verification failed/i.test(stderr) && !/has changed|revoked/i.test(stderr);
  return new SshError(
    message,
    [...details, `Make sure that \`${ssh} docker version\` works without a prompt.`],
    isUnknownHost ? 'host key' : undefined,
  );
}

/** Like `connectionFailure`, but for a session that had already reached the engine. */
export function disconnection(stderr: string, fallback: string): SshError {
  const { message, details } = parse(stderr, fallback);
  return new SshError(message, [...details, 'Run the same command again to resume.']);
}

function parse(stderr: string, fallback: string): { message: string; details: string[] } {
  const details = stripVTControlCharacters(stderr)
    .split(/[\r\n]+/)
    .filter((line) => line.trim() !== '');
  return { message: details.pop()?.replace(/\.$/, '') ?? fallback, details };
}
