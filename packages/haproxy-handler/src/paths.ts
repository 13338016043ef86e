import { RUN } from '@rollcall/handler';

const DIRECTORY = '/usr/local/etc/haproxy';
export const CONFIGURATION_FILE = `${DIRECTORY}/haproxy.cfg`;
/** The configuration that `haproxy -c` checks. */
export const CANDIDATE_FILE = `${DIRECTORY}/candidate.cfg`;
/** The last known good template, which survives a restart of the handler or the container. */
export const LAST_KNOWN_GOOD_FILE = `${DIRECTORY}/proven-template.json`;
/** Maps routes to backends, and services to their settings. HAProxy needs it to start. */
export const ROUTES_FILE = `${DIRECTORY}/routes.map`;
/** Each client's request rate at the other balancers, for services with a rate limit. */
export const RATES_FILE = `${DIRECTORY}/rates.map`;
/** The image's Lua code, for everything that haproxy.cfg rules cannot express. */
export const LUA_FILE = '/opt/rollcall/haproxy/main.lua';
/** The handler serves the dashboard and metrics on the first socket, and receives request logs on the second. */
export const HANDLER_SOCKET = `${RUN}/balancer.sock`;
export const REQUESTS_SOCKET = `${RUN}/requests.sock`;
/** Where the handler verifies passwords for basic-auth.lua. */
export const PASSWORDS_SOCKET = `${RUN}/passwords.sock`;
/** For the setting `buffering`, HAProxy sends requests to the first socket, and nginx returns them to the second. */
export const NGINX_SOCKET = `${RUN}/nginx.sock`;
export const BUFFERED_SOCKET = `${RUN}/buffered.sock`;
export const NGINX_CONFIGURATION = `${RUN}/nginx.conf`;
export const NGINX_PID_FILE = `${RUN}/nginx.pid`;
/** Where nginx keeps the bodies that do not fit into memory. */
export const BUFFER_DIRECTORY = '/var/cache/rollcall';
/** Exists while nginx may hold requests, for which HAProxy must keep listening. */
export const BUFFERING_MARK = `${RUN}/buffering`;
/** HAProxy's crt-list, and the directory with one file per certificate. */
export const CERTIFICATE_LIST = `${RUN}/certificates.txt`;
export const CERTIFICATES = `${RUN}/certificates`;
/** Maps each host that is redirected to HTTPS to its redirect target. */
export const HTTPS_HOSTS_FILE = `${RUN}/https-hosts.map`;
/** The root certificate of the local CA, for users to import. */
export const LOCAL_ROOT_FILE = `${RUN}/local-ca.pem`;
/** The certificates of ROLLCALL_CLIENT_CA. */
export const CLIENT_CA_FILE = `${RUN}/client-ca.pem`;
/** Users mount custom certificates here. */
export const CUSTOM_CERTIFICATES = '/etc/rollcall/certificates';
/** This belongs on a volume, because CAs issue only a few certificates per host and week. */
export const CERTIFICATE_STORE = '/var/lib/rollcall/https';
export const DEFAULT_TEMPLATE_FILE = '/etc/rollcall/haproxy.cfg.hbs';

/** Contains one file per registered node, named after the node. */
export const NODES = '/nodes';
/** The services without nodes. No node can have this name. */
export const AWAY_SERVICES_FILE = `${NODES}/.away-services.json`;

/** The services in maintenance. No node can have this name. */
export const MAINTENANCE_FILE = `${NODES}/.maintenance.json`;
/** The directory for the request files of the `maintenance` command. */
export const MAINTENANCE_REQUESTS = `${RUN}/maintenance`;
/** The dashboard's static files in the image. */
export const PAGE_DIRECTORY = '/opt/rollcall/haproxy/page';
/** The directory for the request files of the `forget-service` command. */
export const REMOVED_SERVICES = `${RUN}/removed-services`;
export const MASTER_SOCKET = `${RUN}/haproxy-master.sock`;
/** The servers' states before a reload, for the new process. */
export const SERVER_STATE_FILE = `${RUN}/haproxy-servers`;
/**
 * Exists once the configuration has been updated since the container started. HAProxy waits for it, because
 * the addresses in an older configuration may now belong to other containers.
 */
export const UP_TO_DATE_MARK = `${RUN}/haproxy-configuration-is-up-to-date`;
/** On a volume that balancers share with port holders: one Unix socket for each holder. */
export const HOLDER_SOCKETS = '/var/lib/rollcall-ports';
/** Exists once the balancer accepts connections on held ports, so that a restarted handler does not interrupt that. */
export const ACCEPTING_MARK = `${RUN}/accepts-held-ports`;
/** The CLI creates it in a new balancer if another one has nodes in rotation. */
export const OTHERS_SERVE_MARK = `${NODES}/.others-serve`;
export const EVENT_HISTORY_FILE = `${RUN}/stories.json`;
