/** The paths of a running node. `RUN` is created at each start of the container. */
export const RUN = '/run/rollcall';
export const NODE_FILE = `${RUN}/node.json`;
export const AGENT_FILE = `${RUN}/serf.json`;
export const STATUS_FILE = `${RUN}/status.json`;
/** Exists while the node is healthy, for the image's HEALTHCHECK. It has content while there is nothing else to report. */
export const HEALTHY_FILE = `${RUN}/healthy`;
export const LIVE_SCANDIR = `${RUN}/scandir`;

export const BUILT_SCANDIR = '/opt/rollcall/scandir';
/** See `plainConfiguration`. */
export const PLAIN_FILE = '/opt/rollcall/plain';
export const ROLE_MODULE = '/opt/rollcall/role/index.js';
export const DEFAULT_GOSSIP_KEY_FILE = '/etc/rollcall/gossip.key';
export const EVENT_LOG = '/var/log/serf.log';

/** Buffers the lines that have not reached the log collector yet. It survives a container restart. */
export const LOG_BUFFER = '/var/log/rollcall';
export const LOG_SHIPPING_FILE = `${RUN}/log-shipping.json`;
/** Exists once the container begins to stop. */
export const STOPPING_MARK = `${LIVE_SCANDIR}/.s6-svscan/stopping`;
