/** Notes about a running cluster. Each function returns an empty text when there is nothing to report. */

import { isIP } from 'node:net';
import {
  DUAL_STACK,
  isLoopback,
  msg,
  type Overview,
  type Published,
  suggest,
  type Text,
} from '@rollcall/deploy';
import { list, omittedRows, type Paint, ROWS_MAX } from './text.ts';

const NO_HTTPS_HOST = [
  'HTTPS is enabled, but no route has a host name to get a certificate for.',
  'Add a route such as www.example.com, with x-rollcall.route in a Compose file or with --route.',
];

/** Lists rejected routes and settings, unpublished ports, and a missing host name for HTTPS. */
export function routeNotes(
  { refusedRoutes, refusedSettings, unpublished, lacksHttpsHost, machines }: Overview,
  paint: Paint,
): Text[] {
  const rejected = refusedRoutes.map(
    ({ by, service, route, reason }) => `${route} for ${service} (at ${by}): it ${reason}`,
  );
  const closed = unpublished.map(({ balancer, service, port }) => {
    const command = machines
      ? msg`with its route in x-rollcall.route, ${suggest('deploy')}`
      : suggest(`up --publish ${port}`);
    const problem = "it is unreachable from outside the cluster's network";
    return msg`${port} for ${service} (at ${balancer}): ${problem}; ${command} publishes it and recreates the balancers`;
  });
  return [
    list('Rejected routes', [...rejected.slice(0, ROWS_MAX), ...omittedRows(rejected)], paint),
    list('Rejected settings', refusedSettings, paint),
    list('Unpublished ports', closed, paint),
    list('No automatic certificate', lacksHttpsHost ? NO_HTTPS_HOST : [], paint),
  ];
}

/**
 * Ports that are published more widely than intended. Older releases accepted any text as an address, and published the
 * stats page on the same address as the site.
 */
export function exposureNotes({ nodes }: Overview, paint: Paint): Text {
  const lines = nodes.flatMap(({ node, container }) => {
    const problem = container?.published && findExposure(container.published);
    if (!problem) return [];
    const { what, option } = problem;
    const command = suggest(`up ${option} 127.0.0.1`);
    return [msg`${node}: ${what}; ${command} closes it and recreates the balancers`];
  });
  return list('Exposed ports', lines, paint);
}

function findExposure({ bind, statsBind }: Published): { what: string; option: string } | undefined {
  if (isIP(bind) === 0 && bind !== DUAL_STACK) {
    return {
      what: `"${bind}" is not an IP address, so its ports are open on all interfaces`,
      option: '--bind',
    };
  }
  if (statsBind !== undefined || isLoopback(bind)) return undefined;
  return { what: `its dashboard is exposed on ${bind}`, option: '--stats-bind' };
}
