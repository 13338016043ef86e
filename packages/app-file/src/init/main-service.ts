/** Finds the service that receives the site's requests. */
import { CliError, DEFAULT_SERVICE, didYouMean } from '@rollcall/deploy';
import { isDebugPort, WEB_PORT } from './known.ts';
import { isDependency, isProxy, isWorker, whyInFront } from './service-kind.ts';
import { calledPorts, knownPort, mainMapping, ownPort, restrictedAddress } from './service-port.ts';
import type { Service } from './services.ts';

const API = /(^|[-_])(api|backend)([-_]|$)/i;

/** @throws CliError `USAGE` */
export function namedService(name: string, services: readonly Service[]): Service {
  const found = services.find((each) => each.name === name);
  if (found) return found;
  const names = services.map((each) => each.name);
  throw new CliError('USAGE', `the Compose file has no service "${name}"${didYouMean(name, names)}`, {
    advice: `Services: ${names.join(', ')}.`,
  });
}

export function hasHttpRoute(service: Service): boolean {
  return service.isNode && /^(?!tcp:)./.test(service['x-rollcall']?.route ?? '');
}

/** @throws CliError `USAGE` if the guess would make a service public that the file keeps private, or an API instead of its site */
export function guessMain(apps: readonly Service[], isForServer: boolean): Service | undefined {
  const isPublished = (each: Service) => each.mappings.some(({ target }) => !isDebugPort(target, each));
  const isOpen = (each: Service) => isPublished(each) && restrictedAddress(each) === undefined;
  const hasWebPort = (each: Service) => /^(80|443)$/.test(mainMapping(each)?.published ?? '');
  const looksLikeHttp = (each: Service) => isOpen(each) && WEB_PORT.test(mainMapping(each)?.target ?? '');
  const isInFront = (each: Service) => !isDependency(each, apps);
  const built = apps.filter((each) => each.build && !isProxy(each));
  // The project's own code uses it, so its port is more likely published for development.
  const isBacking = (each: Service) =>
    !each.build && (isDependency(each, built) || calledPorts(each, built).length > 0);
  const criteria: ((service: Service) => unknown)[] = [
    hasHttpRoute,
    (each) => isProxy(each) && whyInFront(each),
    (each) => hasWebPort(each) && isOpen(each) && (isInFront(each) || !API.test(each.name)),
    (each) => isProxy(each) && isPublished(each) && apps.some((app) => isDependency(app, [each])),
    (each) => isProxy(each) && isOpen(each) && isInFront(each),
    (each) => /^(web|frontend|client)$/.test(each.name) && each.build && isOpen(each),
    (each) => each.build && isOpen(each) && isInFront(each),
    (each) => each.build && isOpen(each),
    (each) => hasWebPort(each) && (each.build || isProxy(each)),
    (each) => each.build && isPublished(each) && isInFront(each),
    (each) => each.build && isPublished(each),
    (each) =>
      each.name === DEFAULT_SERVICE && (isPublished(each) || !isDependency(each, apps.filter(isPublished))),
    (each) => (each.build || ownPort(each)) && knownPort(each, apps) && isInFront(each) && !isWorker(each),
    (each) => looksLikeHttp(each) && !isBacking(each) && !isDependency(each, apps.filter(looksLikeHttp)),
    (each) => isPublished(each) && !isBacking(each) && !isDependency(each, apps.filter(isPublished)),
    (each) => each.isNode || (each.build && !isWorker(each)),
  ];
  const sorted = apps.toSorted((one, other) => Number(isOpen(other)) - Number(isOpen(one)));
  const [main] = criteria.flatMap((criterion) => sorted.filter(criterion));
  const site = sorted.find((each) => looksLikeHttp(each) && !isBacking(each) && !API.test(each.name));
  if (isForServer && main && site && !isProxy(main) && API.test(main.name) && !isDependency(site, [main]))
    throw new CliError('USAGE', `either ${site.name} or ${main.name} may be the web app`, {
      advice: choice(site, main),
    });
  const rival = sorted.find((each) => isOpen(each) && !isBacking(each));
  if (!(isForServer && main && !main.isNode && restrictedAddress(main) && rival)) return main;
  throw new CliError(
    'USAGE',
    `${main.name} looks like the web app, but is published only on ${restrictedAddress(main)}, unlike ${rival.name}`,
    { advice: choice(main, rival) },
  );
}

function choice(one: Service, other: Service): string {
  return `Choose the one that becomes public: --service ${one.name} or --service ${other.name}.`;
}
