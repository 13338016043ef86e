/** nginx's name as a server of HAProxy. The log format appends `:NODE`, and no node's name contains a colon. */
export const NGINX_SERVER = 'nginx:loop';

/** AN_RES_WAIT_HTTP in HAProxy's channel-t.h: the stream has not received the headers of its response. */
const AWAITS_RESPONSE = 0x40_00_00;

export interface BufferedStreams {
  readonly all: number;
  /** Those without a response, which nginx may not have passed on yet. */
  readonly pending: number;
}

/** Counts the requests that pass through nginx, in the output of `show sess`. */
export function countBuffered(sessions: string): BufferedStreams {
  const lines = sessions.split('\n').filter((line) => line.includes(` srv=${NGINX_SERVER} `));
  const pending = lines.filter((line) => {
    const analyzers = / rp\[[^\]]*\ban=([0-9a-f]+)h/.exec(line)?.[1];
    return analyzers === undefined || (Number.parseInt(analyzers, 16) & AWAITS_RESPONSE) !== 0;
  });
  return { all: lines.length, pending: pending.length };
}
