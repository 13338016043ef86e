export const DEFAULT_MAX_HEADER_KB = 32;
/** docs/internals/balancer.md#tuning explains the choice. */
export const DEFAULT_UPLOAD_WINDOW_KB = 16_384;

/** Room for the headers that rules add, such as a token from `forward-auth`, when a body has filled the buffer. */
const REWRITE_BYTES = 16_384;
/** HAProxy 3.0 responds 400 to headers that overflow its buffer, before any rule runs. Within this margin, a rule sends 431. */
const MARGIN_BYTES = 16_384;

/** HAProxy's buffer sizes for a header limit, as template values. */
export function bufferSizes(maxHeaderKb: number) {
  const maxHeaderBytes = maxHeaderKb * 1024;
  return {
    maxHeaderBytes,
    rewriteBytes: REWRITE_BYTES,
    bufferBytes: maxHeaderBytes + MARGIN_BYTES + REWRITE_BYTES,
  };
}
