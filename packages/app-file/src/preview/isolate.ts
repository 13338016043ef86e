/** Turns an app into its preview. */
import {
  hasSchedule,
  isBelow,
  jobVariables,
  mountPath,
  PREVIEW_LABEL,
  type Progress,
  volumeTarget,
} from '@rollcall/deploy';
import { driverKeys } from '@rollcall/drivers';
import { type Route, tcpPortOf } from '@rollcall/membership';
import { MANUAL } from '@rollcall/schedule';
import type { App, AppService } from '../file/app.ts';
import { type ClusterExtension, EXTENSION } from '../file/extension.ts';
import { DEFAULT_LIFETIME_MS } from '../file/preview-keys.ts';
import type { Problem } from '../file/problems.ts';
import { type PlacedMounts, placeMounts } from '../mounts/place.ts';
import { configSource, withSubstitutes } from './config-files.ts';
import { withOwnData } from './data.ts';
import { ownVariables } from './env-file.ts';
import { outsideReferences } from './networks.ts';
import type { Preview } from './project.ts';
import { previewRoutes } from './routes.ts';

/** These concern production's hosts, keys, members or UDP ports. */
const PRODUCTION_VARIABLE =
  /^ROLLCALL_(HTTPS_HOSTS|HTTPS_(OLD_)?SECRET|GOSSIP_KEY|JOIN|ADVERTISE|QUIC|ACME_DNS)(_FILE)?$/;
/** It would redirect a preview's visitors to production, or to a host without a route. */
const REDIRECT = /^\s*redirect[-_]host\s*=/i;

/**
 * Like `placeMounts`, for a preview. It reports what the preview runs without.
 *
 * @param document the result of `withOwnNetworks`, from which the app was compiled
 */
export async function placePreview(
  app: App,
  document: unknown,
  preview: Preview,
  progress: Pick<Progress, 'print' | 'warn'>,
): Promise<PlacedMounts> {
  // On a local engine too, only the file can tell data from configuration.
  const placed = await placeMounts(app, document, preview.project, true, (path) =>
    configSource(path, preview.substitutes),
  );
  const own = withOwnData(placed);
  const derived = previewRoutes(app, preview);
  const unusedKeys = [`${EXTENSION}.directory`, `${EXTENSION}.balancer-volume`];
  const problems = [
    ...placed.problems.filter(({ path }) => !unusedKeys.includes(path.join('.'))),
    ...derived.problems,
    ...outsideReferences(document),
    ...unmountedFiles(app.cluster),
  ];
  for (const name of preview.inherited) {
    progress.warn(
      `the preview's services get production's value of ${name}. For an address, use PREVIEW_HOST or PREVIEW_URL instead.`,
    );
  }
  const omitted = [...omissions(app), ...own.omitted];
  if (omitted.length > 0 && problems.length === 0)
    progress.print(`The preview runs without:\n${omitted.map((each) => `  ${each}\n`).join('')}`);
  return {
    app: {
      ...own.app,
      previewOf: preview.app,
      cluster: clusterKeys(app.cluster),
      services: own.app.services.map((service) => previewService(service, derived.routes, preview)),
    },
    configs: placed.configs.flatMap((config) => withSubstitutes(config, preview.substitutes)),
    data: own.data,
    problems,
  };
}

/** @returns when a preview that is deployed now expires, in ms since the epoch; null for never */
export function previewExpiry({ cluster }: App): number | null {
  const { expire = DEFAULT_LIFETIME_MS } = cluster.preview ?? {};
  return expire === null ? null : Date.now() + expire;
}

/** The balancers would not start without a file that one of their variables names. */
function unmountedFiles(keys: ClusterExtension): Problem[] {
  const own = clusterKeys(keys);
  const mounts = ({ 'balancer-volume': volumes = [] }: ClusterExtension, path: string) =>
    volumes.some((volume) => isBelow(`${path}/`, mountPath(volumeTarget(volume))));
  return Object.entries(own['balancer-env'] ?? {})
    .filter(([, path]) => mounts(keys, path) && !mounts(own, path))
    .map(([name]) => ({
      path: [EXTENSION, 'balancer-env', name],
      reason: `names a file that only production mounts: add it to ${EXTENSION}.preview.balancer-volume`,
    }));
}

function omissions({ services, cluster }: App): string[] {
  const ofServices = services.flatMap(({ service, spec, settings }) =>
    [
      ...(spec.extras?.ports ?? []).map(({ target }) => `the published port ${target}`),
      ...(spec.routes ?? []).filter(tcpPortOf).map((route) => `the route ${route}`),
      ...settings.filter((line) => REDIRECT.test(line)),
      ...(hasSchedule(spec) ? ['the schedule'] : []),
    ].map((each) => `${each} of ${service}`),
  );
  const ofBalancers = [
    ...Object.keys(cluster['balancer-env'] ?? {}).filter((name) => PRODUCTION_VARIABLE.test(name)),
    ...(cluster['balancer-volume'] ?? []).filter(
      (each) => !cluster.preview?.['balancer-volume']?.includes(each),
    ),
  ];
  return [...ofServices, ...ofBalancers.map((each) => `${each} of the balancers`)];
}

/** The keys are listed, so that a new one stays out of previews until someone has decided otherwise. */
function clusterKeys(keys: ClusterExtension): ClusterExtension {
  const { host, https, http, bind, preview, 'balancer-env': env = {} } = keys;
  return {
    ...driverKeys(keys),
    host,
    https,
    http,
    bind,
    preview,
    'https-port': keys['https-port'],
    'balancer-image': keys['balancer-image'],
    'balancer-env': Object.fromEntries(
      Object.entries(env).filter(([name]) => !PRODUCTION_VARIABLE.test(name)),
    ),
    'balancer-volume': preview?.['balancer-volume'],
  };
}

function previewService(
  service: AppService,
  derived: ReadonlyMap<Route, Route>,
  preview: Preview,
): AppService {
  const { routes: originals = [], extras: { ports, ...extras } = {}, ...spec } = service.spec;
  const routes = originals.filter((route) => !tcpPortOf(route)).map((route) => derived.get(route) ?? route);
  return {
    ...service,
    settings: service.settings.filter((line) => !REDIRECT.test(line)),
    spec: {
      ...spec,
      ...(routes.length > 0 && { routes }),
      env: {
        ...ownVariables(preview.name, preview.url),
        ...spec.env,
        ...(hasSchedule(spec) && { [jobVariables.schedule.name]: MANUAL }),
      },
      labels: { ...spec.labels, [PREVIEW_LABEL]: preview.cluster },
      extras,
    },
  };
}
