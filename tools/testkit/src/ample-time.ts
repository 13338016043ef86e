/** Longer timeouts for tests that do not cover shutdown, because the defaults are too short on a busy machine. */
export const AMPLE_TIME = { ROLLCALL_DRAIN_SECONDS: '60', ROLLCALL_STOP_SECONDS: '60' };
