/** Every error of this package: its code, and what to do about it. README.md lists the same codes. */
export const MEMBERSHIP_ERRORS = {
  RPC_UNREACHABLE: 'Check that the Serf agent is running and listening on this address.',
  RPC_CLOSED: 'The agent closed the connection or was restarted. Retry when it is running again.',
  RPC_TIMEOUT: 'The agent accepts connections but does not respond. Check its log, then restart it.',
  RPC_UNAUTHORIZED: "Configure the client with the agent's rpc_auth key.",
  RPC_REFUSED: 'The agent rejected the command. See its message for the reason.',
  RPC_GARBLED: 'The peer does not speak Serf RPC version 1. Check the host and port.',
  TAGS_INVALID: 'Fix the reported value. Other nodes would reject these tags.',
  TAGS_TOO_LONG: 'Shorten the names and the health check path, or the routes and settings.',
  QUERY_INVALID: "Send a payload that matches the query's schema.",
  QUERY_TOO_LONG: 'Send a smaller payload. A query and its headers must fit in one packet of 1,024 bytes.',
  QUERY_ANSWERED_TWICE: 'Register only one handler per query.',
  SEED_INVALID: 'Write a seed as host, host:port or [IPv6]:port.',
  GOSSIP_KEY_INVALID: 'Generate a key with `openssl rand -base64 32` and use it on every node.',
  AGENT_CONFIG_INVALID: 'Fix the reported setting. The agent cannot start with it.',
  ROOM_CLOSED: 'Open a new `Cluster`. It cannot be used after close().',
} as const satisfies Record<string, string>;

export type MembershipErrorCode = keyof typeof MEMBERSHIP_ERRORS;

/** The message states the problem, followed by advice on how to fix it. */
export class MembershipError extends Error {
  readonly code: MembershipErrorCode;

  constructor(code: MembershipErrorCode, what: string, options?: ErrorOptions) {
    super(`${what}. ${MEMBERSHIP_ERRORS[code]}`, options);
    this.name = 'MembershipError';
    this.code = code;
  }
}

export function isMembershipError(error: unknown, ...codes: MembershipErrorCode[]): error is MembershipError {
  return error instanceof MembershipError && (codes.length === 0 || codes.includes(error.code));
}

/** The error of every method after `Cluster.close()`. */
export function closedError(): MembershipError {
  return new MembershipError('ROOM_CLOSED', 'The connection to the cluster was closed');
}

/** The message of anything that was thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
