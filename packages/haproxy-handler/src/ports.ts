/** The ports of a balancer, in addition to those of its Serf agent. */
export const WEB_PORT = 80;
/** Public HTTP moves here while port 80 serves calls by name. */
export const PUBLIC_WEB_PORT = 7880;
export const HTTPS_PORT = 443;
export const STATS_PORT = 1936;
