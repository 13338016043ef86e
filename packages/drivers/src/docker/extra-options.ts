/** The Engine API's options for the settings that only a Compose file has. */
import { type ExtraSettings, healthOptions, restartPolicyOf, type Spec } from '@rollcall/deploy';
import { restartPolicyOptions } from './restart-policy.ts';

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
