/** Buffers make a transfer look faster at first. */
const SETTLE_MS = 2_000;

/** Completes a transfer's live line; empty while its rate is unknown. @param share from 0 to 1 */
export function timeLeft(share: number, elapsedMs: number): string {
  if (elapsedMs < SETTLE_MS || !(share > 0 && share < 1)) return '';
  const seconds = Math.ceil((elapsedMs * (1 - share)) / share / 1000);
  return `, ${seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`} left`;
}
