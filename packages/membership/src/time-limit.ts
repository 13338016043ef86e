/**
 * Destroys a connection or request after a timeout.
 *
 * @returns the timer, which the caller must clear on completion
 */
export function endAfter(ms: number, connection: { destroy(error: Error): unknown }): NodeJS.Timeout {
  const end = () => connection.destroy(new Error(`no response within ${ms} ms`));
  // If the event loop was blocked, the response may have arrived already. `setImmediate` lets it be read
  // first.
  return setTimeout(() => setImmediate(end), ms);
}
