/** Finds the port on which a service listens. */

import { DEFAULT_SERVICE } from '@rollcall/deploy';
import { portsIn } from '../file/called-ports.ts';
import { isPublic, type PortMapping } from '../file/port-mapping.ts';
import { OWN_PORTS } from '../specs/service-spec.ts';
import { BASE_PORTS, DATA_PORT, isDebugPort, NOT_HTTP_PORT, SERVER, TLS_PORT, WEB_PORT } from './known.ts';
import { isDependency, isProxy } from './service-kind.ts';
import type { Service } from './services.ts';

/** As in `--bind 0.0.0.0:8000`, `-b :8000` and `--port=8000`. */
const LISTEN_ADDRESS = /(?:0\.0\.0\.0:|\[::\]:|[\s=]0?:|\s--port[\s=])(\d{2,5})\b/;

const SOCKET = /unix:|\.sock\b/;

/** Undefined unless the files show it: a node with a wrong port never becomes ready. */
export function knownPort(service: Service, all: readonly Service[]): string | undefined {
  const target = (mapping?: PortMapping) => mapping?.written.target.replace(/^(\d+)-\d+$/, '$1');
  const published = mainMapping(service);
  const command = service.commandLine || service.dockerfile?.command || '';
  if (published && !isDebugPort(published.target, service)) return target(published);
  const [called] = calledPorts(service, all);
  const proxies = all.filter((each) => isProxy(each) && isDependency(service, [each]));
  const usesSocket = SOCKET.test([command, ...proxies.map((each) => each.configuration)].join());
  if (called || usesSocket) return called;
  // Earlier commands of a script wait for other services' ports.
  const last = command.split(/&&|;|\s--\s/).at(-1) ?? '';
  const listened = SERVER.test(last) || last.includes('0.0.0.0') ? LISTEN_ADDRESS.exec(last)?.[1] : undefined;
  return (
    target(service.exposed.find(isTcp)) ??
    listened ??
    imagePort(service, all)?.toString() ??
    impliedPort(service, proxies)
  );
}

/** The port in a health check's URL, or the default of a proxy's URL that has none. */
function impliedPort({ name, healthcheck }: Service, proxies: readonly Service[]): string | undefined {
  const urls = proxies.flatMap(
    ({ configuration }) => configuration.match(/http:\/\/[\w.-]+(?=[/;\s])/g) ?? [],
  );
  return urls.includes(`http://${name}`)
    ? '80'
    : /http:\/\/(?:localhost|127\.0\.0\.1):(\d+)/.exec(JSON.stringify(healthcheck ?? ''))?.[1];
}

/** Whether a ready-made image runs its own server, whose port a deploy finds in the image. */
export function servesImagePort(service: Service, all: readonly Service[]): boolean {
  return (
    !service.build &&
    !service.commandLine &&
    !all.some((each) => isProxy(each) && SOCKET.test(each.configuration))
  );
}

/** The ports in addresses such as `api:5000`, in other services' variables and in a proxy's configuration. */
export function calledPorts(service: Service, all: readonly Service[]): string[] {
  const callers = all.filter((each) => each !== service && each.isEnabled);
  const text = [...callers.filter(isProxy), ...callers].map(({ configuration }) => configuration).join('\n');
  return portsIn(text, [service.name, service['container_name'] ?? []].flat().map(String));
}

/** An image's port means nothing to a service that runs something else in it. */
function imagePort(service: Service, all: readonly Service[]): number | undefined {
  const { name, build, commandLine, dockerfile, baseImage } = service;
  const isShared =
    build &&
    all.some(
      (each) =>
        each !== service &&
        each.commandLine === commandLine &&
        JSON.stringify(each.build) === JSON.stringify(build),
    );
  const isCalled = name === DEFAULT_SERVICE || isDependency(service, all.filter(isProxy));
  const serves = commandLine ? SERVER.test(commandLine) || name === DEFAULT_SERVICE : !isShared || isCalled;
  if (!serves) return undefined;
  const command = commandLine || dockerfile?.command;
  const base =
    command && !/fpm|nginx|apache/.test(command)
      ? undefined
      : BASE_PORTS.find(([image]) => image.test(baseImage));
  return (
    dockerfile?.ports.find((port) => !isDebugPort(String(port), service)) ?? ownPort(service) ?? base?.[1]
  );
}

/** The default port of an image that contains the Rollcall runtime, and so cannot run as a plain container. */
export function ownPort({ baseImage }: Service): number | undefined {
  return OWN_PORTS[/rollcall\/\w+/.exec(baseImage)?.[0] ?? ''];
}

/** The entry of `ports` that is most likely the site's. */
export function mainMapping(service: Service): PortMapping | undefined {
  const doubts = (each: PortMapping) =>
    [
      each.published !== '80',
      each.target !== '80',
      !mayBeHttp(each, service),
      each.target.includes('-'),
      !isPublic(each),
      !WEB_PORT.test(each.target),
    ].join();
  return service.mappings.filter(isTcp).sort((one, other) => doubts(one).localeCompare(doubts(other)))[0];
}

export function mayBeHttp(mapping: PortMapping, service: Service): boolean {
  const isOther = [TLS_PORT, DATA_PORT, NOT_HTTP_PORT].some((each) => each.test(mapping.target));
  const hasUdpTwin = service.mappings.some((each) => each.target === mapping.target && !isTcp(each));
  return !hasUdpTwin && !isOther && !isDebugPort(mapping.target, service);
}

export function isTcp({ protocol }: PortMapping): boolean {
  return /^(tcp)?$/i.test(protocol);
}

/** Keeps a service reachable at its port on the host. A port on one address, such as the loopback, must not become public. */
export function tcpRoute(service: Service): string | undefined {
  const { published = '', target = '', written } = mainMapping(service) ?? {};
  const isOpen = /^[^-]+$/.test(published) && restrictedAddress(service) === undefined;
  return isOpen && !/^(80|443)$/.test(published) && !isDebugPort(target, service)
    ? `tcp:${written?.published}`
    : undefined;
}

/** The one address, such as the loopback, on which a service's main port is published. */
export function restrictedAddress(service: Service): string | undefined {
  const { address = '', written } = mainMapping(service) ?? {};
  return ['', '0.0.0.0', '::', '[::]'].includes(address) ? undefined : written?.address;
}
