import { NoEngineError } from '../errors.ts';
import { shellQuote } from '../shell-quote.ts';

/** The parts of `ssh://user@host:port/socket`. An empty part is left to the user's ssh configuration. */
export interface SshTarget {
  readonly host: string;
  readonly user: string;
  readonly port: string;
  /** The engine's socket on the remote host. */
  readonly socket: string;
}

/** Seconds for the TCP connection and the server's greeting. */
export const CONNECT_TIMEOUT_S = 20;

const OPTIONS = [
  // ssh has no terminal to prompt on.
  'BatchMode=yes',
  `ConnectTimeout=${CONNECT_TIMEOUT_S}`,
  // Detects a dead link, which would otherwise block a request forever.
  'ServerAliveInterval=15',
  // Settings for interactive logins, which would corrupt the stream or make ssh fail.
  'RequestTTY=no',
  'RemoteCommand=none',
  'PermitLocalCommand=no',
  'ClearAllForwardings=yes',
].flatMap((option) => ['-o', option]);

/** @throws NoEngineError `HOST_INVALID` */
export function parseSshTarget(url: URL): SshTarget {
  if (url.password !== '') {
    throw new NoEngineError('HOST_INVALID', `the address of the engine at ${url.host} contains a password`, [
      'Remove it, and log in with a key instead.',
    ]);
  }
  try {
    return {
      host: url.hostname.replace(/^\[(.+)\]$/, '$1'),
      user: decodeURIComponent(url.username),
      port: url.port,
      socket: url.pathname === '/' ? '' : decodeURIComponent(url.pathname),
    };
  } catch (cause) {
    const advice = ['Write a percent sign as %25.'];
    throw new NoEngineError('HOST_INVALID', `"${url}" is not a valid engine address`, advice, { cause });
  }
}

/** The last arguments of ssh before the remote command. */
export function destinationArguments({ host, user, port }: SshTarget): string[] {
  return [...(user ? ['-l', user] : []), ...(port ? ['-p', port] : []), '--', host];
}

/** The arguments that connect ssh's stdin and stdout to the engine. */
export function dialArguments(target: SshTarget, options: readonly string[]): string[] {
  // ssh passes the remote command to a shell.
  const socket = target.socket ? ['--host', shellQuote(`unix://${target.socket}`)] : [];
  return [
    ...OPTIONS,
    ...options,
    ...destinationArguments(target),
    'docker',
    ...socket,
    'system',
    'dial-stdio',
  ];
}

/** The arguments that run a script, whatever the user's login shell. ssh takes the first value of an option. */
export function scriptArguments(target: SshTarget, script: string, hasTerminal: boolean): string[] {
  const prompts = hasTerminal ? ['-o', 'BatchMode=no', '-o', 'RequestTTY=yes', '-o', 'LogLevel=ERROR'] : [];
  // A master that outlived the script would keep the user's previous groups.
  return [
    ...prompts,
    ...OPTIONS,
    '-o',
    'ControlMaster=no',
    ...destinationArguments(target),
    'sh',
    '-c',
    shellQuote(script),
  ];
}

/** The destination as a user would type it, for commands in messages. */
export function loginArguments({ host, user, port }: SshTarget): string {
  return `${port ? `-p ${port} ` : ''}${user ? `${user}@` : ''}${host}`;
}
