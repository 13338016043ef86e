import { drainingStop } from '@rollcall/handler';
import { defineService, PROGRAMS, type Service } from '@rollcall/supervision';
import {
  BUFFERING_MARK,
  CONFIGURATION_FILE,
  MASTER_SOCKET,
  NGINX_CONFIGURATION,
  NGINX_SOCKET,
  UP_TO_DATE_MARK,
} from './paths.ts';

/** BusyBox has these commands built in. An execline loop would start three programs in each round. */
const UNTIL_CONFIGURED = `until test -e ${UP_TO_DATE_MARK} -a -s ${CONFIGURATION_FILE}; do usleep 20000; done`;

/** Executes HAProxy with the sockets of holders. See take-sockets.c in the runtime image. */
const HAPROXY = '/opt/rollcall/libexec/haproxy';

/** The s6 services of a balancer, in addition to Serf and the handler. */
export const services: readonly Service[] = [
  defineService({
    name: 'haproxy',
    command: [
      '/usr/bin/execlineb',
      '-Pc',
      `foreground { ${PROGRAMS}/busybox sh -c "${UNTIL_CONFIGURED}" }
      ${HAPROXY} -W -S ${MASTER_SOCKET},mode,600 -f ${CONFIGURATION_FILE}`,
    ],
    readiness: {
      by: 'check',
      command: ['/usr/bin/s6-ipcclient', '-l', '0', MASTER_SOCKET, 'true'],
      everyMs: 100,
    },
    // SIGUSR1 lets requests in flight complete. The handler stops in the same phase, and terminates HAProxy
    // once nothing is in flight, because idle connections would keep it running until the timeout.
    stop: { ...drainingStop, signal: 'SIGUSR1', deferredBy: BUFFERING_MARK },
    restart: { backoff: { deaths: 10, withinSeconds: 20, forSeconds: 5 } },
    log: 'mixed',
  }),
  defineService({
    name: 'nginx',
    // A killed nginx leaves its socket behind, and the next one could not bind it.
    command: [
      '/usr/bin/execlineb',
      '-Pc',
      `foreground { ${PROGRAMS}/busybox rm -f ${NGINX_SOCKET} }
      /usr/sbin/nginx -e stderr -c ${NGINX_CONFIGURATION}`,
    ],
    onDemand: true,
  }),
];
