export const DEFAULT_CLUSTER = 'rollcall';

/** The largest number of nodes in one service. */
export const MAX_NODES = 500;

export const READY_TIMEOUT_SECONDS = 60;

/** This matches the default `--update-monitor` of Docker's services. */
export const WATCH_SECONDS = 5;
