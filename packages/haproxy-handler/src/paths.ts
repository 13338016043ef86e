import { RUN } from '@rollcall/handler';

const DIRECTORY = '/usr/local/etc/haproxy';
export const CONFIGURATION_FILE = `${DIRECTORY}/haproxy.cfg`;
/** The configuration that `haproxy -c` checks. */
export const CANDIDATE_FILE = `${DIRECTORY}/candidate.cfg`;
/** The last known good template, for a handler or a container that is started again. */
export const LAST_KNOWN_GOOD_FILE = `${DIRECTORY}/proven-template.json`;
/** The map of routes to backends, and of services to settings, without which HAProxy does not start. */
export const ROUTES_FILE = `${DIRECTORY}/routes.map`;
/** How often clients ask the other balancers, for services that limit that. */
export const RATES_FILE = `${DIRECTORY}/rates.map`;
/** In the image: actions for what the rules of haproxy.cfg cannot do. */
export const LUA_FILE = '/opt/rollcall/haproxy/main.lua';
/** Where this handler answers HAProxy for people and Prometheus, and where it gets a line for each request. */
export const HANDLER_SOCKET = `${RUN}/balancer.sock`;
export const REQUESTS_SOCKET = `${RUN}/requests.sock`;
/** Where the handler verifies passwords for basic-auth.lua. */
export const PASSWORDS_SOCKET = `${RUN}/passwords.sock`;
/** The certificates that HAProxy serves, and a file for each. */
export const CERTIFICATE_LIST = `${RUN}/certificates.txt`;
export const CERTIFICATES = `${RUN}/certificates`;
/** Hosts whose requests by HTTP are sent on, and where to. */
export const HTTPS_HOSTS_FILE = `${RUN}/https-hosts.map`;
/** The authority of certificates that the balancer makes itself, for people to import. */
export const LOCAL_ROOT_FILE = `${RUN}/local-ca.pem`;
/** Certificates that people mount there. */
export const CUSTOM_CERTIFICATES = '/etc/rollcall/certificates';
/** On a volume: what has to outlive the container, as authorities certify a host only a few times a week. */
export const CERTIFICATE_STORE = '/var/lib/rollcall/https';
export const DEFAULT_TEMPLATE_FILE = '/etc/rollcall/haproxy.cfg.hbs';

/** A file for each registered node, by its name. */
export const NODES = '/nodes';
/** The services without nodes. No node can have this name. */
export const AWAY_SERVICES_FILE = `${NODES}/.away-services.json`;

/** The services in maintenance. No node can have this name. */
export const MAINTENANCE_FILE = `${NODES}/.maintenance.json`;
/** The requests of `maintenance`. */
export const MAINTENANCE_REQUESTS = `${RUN}/maintenance`;
/** In the image: the page's files. */
export const PAGE_DIRECTORY = '/opt/rollcall/haproxy/page';
/** The requests of `forget-service`. */
export const REMOVED_SERVICES = `${RUN}/removed-services`;
export const MASTER_SOCKET = `${RUN}/haproxy-master.sock`;
/** The servers' states before a reload, for the new process. */
export const SERVER_STATE_FILE = `${RUN}/haproxy-servers`;
/**
 * Exists when the configuration was written in this start of the container. HAProxy waits for it, as the addresses in
 * an older one may belong to other containers now.
 */
export const UP_TO_DATE_MARK = `${RUN}/haproxy-configuration-is-up-to-date`;
/** On a volume that balancers share with port holders: one Unix socket for each holder. */
export const HOLDER_SOCKETS = '/var/lib/rollcall-ports';
/** The list from which `take-ports` gets HAProxy the holders' listening sockets. */
export const HOLDER_LIST = `${RUN}/port-holders`;
/** Exists once the balancer accepts connections on held ports, so that a restarted handler does not interrupt that. */
export const ACCEPTING_MARK = `${RUN}/accepts-held-ports`;
/** The CLI creates it in a new balancer if another one has nodes in rotation. */
export const OTHERS_SERVE_MARK = `${NODES}/.others-serve`;
export const EVENT_HISTORY_FILE = `${RUN}/stories.json`;
