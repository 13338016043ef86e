/** The Engine API's options for the settings that only a Compose file has. */
import type { Spec } from '../model/container.ts';
import type { ExtraSettings } from '../model/extra-settings.ts';
import { restartPolicyOf, restartPolicyOptions } from './restart-policy.ts';

const NS_PER_MS = 1e6;

/** The options that nodes and plain containers have in common. */
export function extraOptions({ healthcheck, workingDirectory }: ExtraSettings = {}) {
  return {
    ...(healthcheck && { Healthcheck: healthOptions(healthcheck) }),
    ...(workingDirectory !== undefined && { WorkingDir: workingDirectory }),
  };
}

export function extraHostOptions(extras: ExtraSettings = {}) {
  const { sysctls, securityOptions, dnsServers, groups, privileged, pidsLimit, memoryReservation } = extras;
  return {
    ...(sysctls && { Sysctls: sysctls }),
    ...(securityOptions && { SecurityOpt: securityOptions }),
    ...(dnsServers && { Dns: dnsServers }),
    ...(groups && { GroupAdd: groups }),
    ...(privileged && { Privileged: true }),
    ...(pidsLimit && { PidsLimit: pidsLimit }),
    ...(memoryReservation && { MemoryReservation: memoryReservation }),
  };
}

/** The names by which other containers reach a plain container. */
export function plainAliases({ service, extras }: Spec): string[] {
  return [service ?? [], extras?.aliases ?? []].flat();
}

/** The options in which a plain container differs from a node. */
export function plainOptions({ command, entrypoint, service = '', extras = {} }: Spec) {
  const { ports = [], hostname = service, init, stopSignal, stopSeconds = 10 } = extras;
  const bindings = (target: string) =>
    ports
      .filter((port) => port.target === target)
      .map(({ address, hostPort }) => ({ HostIp: address, HostPort: hostPort }));
  return {
    options: {
      ...(entrypoint !== undefined && { Entrypoint: [entrypoint] }),
      ...(command && { Cmd: [...command] }),
      // Some databases store data under their host name, so it does not change with the container.
      Hostname: hostname,
      ExposedPorts: Object.fromEntries(ports.map(({ target }) => [target, {}])),
      ...(stopSignal !== undefined && { StopSignal: stopSignal }),
      StopTimeout: stopSeconds,
    },
    hostOptions: {
      PortBindings: Object.fromEntries(ports.map(({ target }) => [target, bindings(target)])),
      RestartPolicy: restartPolicyOptions(restartPolicyOf(extras)),
      ...(init && { Init: true }),
    },
  };
}

/** The engine uses the image's value for options that are 0 and for an empty test. */
function healthOptions(health: NonNullable<ExtraSettings['healthcheck']>) {
  const {
    test = [],
    intervalMs = 0,
    timeoutMs = 0,
    startPeriodMs = 0,
    startIntervalMs = 0,
    retries = 0,
  } = health;
  return {
    Test: test,
    Interval: intervalMs * NS_PER_MS,
    Timeout: timeoutMs * NS_PER_MS,
    StartPeriod: startPeriodMs * NS_PER_MS,
    StartInterval: startIntervalMs * NS_PER_MS,
    Retries: retries,
  };
}
