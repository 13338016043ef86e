import { DEFAULT_BALANCER_IMAGE } from '@rollcall/app-file';
import { parseAddress, parseBind, volumeTarget } from '@rollcall/deploy';
import { DEFAULT_PORTS, HTTPS_PORTS } from '@rollcall/drivers';
import { envRemoval, image, port } from './common-options.ts';
import { integer, list, onOrOff, pairs, repeated, single } from './options.ts';
import { parseVolume, VOLUME_SYNTAX, volumeRemoval } from './run-options.ts';

export const portOptions = {
  bind: single({
    description:
      'Host address to publish ports on; 0.0.0.0 for all IPv4 addresses, :: for all IPv6 addresses, all for both',
    placeholder: 'ADDRESS',
    allowed:
      'an IP address of the Docker host, 0.0.0.0 for all IPv4 addresses, :: for all IPv6 addresses, or all for both',
    read: parseBind,
    defaultText: `${DEFAULT_PORTS.bind}, or 0.0.0.0 with --https and a public host`,
  }),
  http: port({
    description: 'HTTP port of the first balancer',
    defaultText: `${DEFAULT_PORTS.http}, or ${HTTPS_PORTS.http} with --https`,
  }),
  https: onOrOff({
    description: 'Serve all hosts over HTTPS, with automatic certificates',
    defaultText: 'off',
  }),
  'https-port': port({
    description: 'HTTPS port of the first balancer',
    defaultText: `${HTTPS_PORTS.https}`,
  }),
  publish: list(
    port({
      description: 'Publish the port of a TCP route',
      defaultText: 'the ports in --route, for a new cluster',
    }),
  ),
  stats: port({
    description: "Port of the first balancer's dashboard and metrics",
    defaultText: `${DEFAULT_PORTS.stats}`,
  }),
  'stats-bind': single({
    description: 'Host address of the dashboard and metrics, independent of --bind',
    placeholder: 'ADDRESS',
    allowed: 'an IP address of the Docker host, 0.0.0.0 for all IPv4 addresses, or :: for all IPv6 addresses',
    read: parseAddress,
    defaultText: DEFAULT_PORTS.bind,
  }),
};

export const balancerOptions = {
  balancers: integer({ description: 'Number of balancers', defaultText: '1', min: 1, max: 20 }),
  'balancer-image': image({ description: 'Image of the balancers', defaultText: DEFAULT_BALANCER_IMAGE }),
  'balancer-env': pairs({
    description: 'Set an environment variable of the balancers',
    reserved: { ROLLCALL_HTTPS: '--https', ROLLCALL_HTTPS_PORT: '--https-port' },
  }),
  'balancer-env-rm': { ...envRemoval, description: 'Remove an environment variable of the balancers' },
  'balancer-volume': repeated(
    single({
      description:
        'Mount a volume or a host directory in the balancers, such as custom certificates at ' +
        '/etc/rollcall/certificates or error pages at /etc/rollcall/pages',
      placeholder: 'SOURCE:TARGET[:ro]',
      allowed: VOLUME_SYNTAX,
      read: (text) => {
        const volume = parseVolume(text);
        // An anonymous volume would be empty, so a missing source is a mistake.
        return volume !== undefined && volumeTarget(volume) !== volume ? volume : undefined;
      },
    }),
  ),
  'balancer-volume-rm': volumeRemoval("Unmount the balancers' volume at this container path"),
};
