/** The Engine API's options for the settings that only a Compose file has. */
import { type DesiredContainer, type ExtraSettings, healthOptions, restartPolicyOf } from '@rollcall/deploy';
import { restartPolicyOptions } from './restart-policy.ts';

/** Docker's CLI translates this security option; the engine rejects it. */
const UNMASKED = 'systempaths=unconfined';

/** The options that nodes and plain containers have in common. */
export function extraOptions({
  healthcheck,
  workingDirectory,
  domainName,
  tty,
  stdinOpen,
}: ExtraSettings = {}) {
  return {
    ...(healthcheck && { Healthcheck: healthOptions(healthcheck) }),
    ...(workingDirectory !== undefined && { WorkingDir: workingDirectory }),
    ...(domainName !== undefined && { Domainname: domainName }),
    // A terminal would merge a node's own log with its app's. This still keeps an app running that exits at the end of its input.
    ...((tty || stdinOpen) && { OpenStdin: true }),
  };
}

export function extraHostOptions(extras: ExtraSettings = {}) {
  const { sysctls, securityOptions, dnsServers, groups, privileged, pidsLimit, memoryReservation } = extras;
  return {
    ...(sysctls && { Sysctls: sysctls }),
    ...(securityOptions && { SecurityOpt: securityOptions.filter((each) => each !== UNMASKED) }),
    ...(securityOptions?.includes(UNMASKED) && { MaskedPaths: [], ReadonlyPaths: [] }),
    ...(dnsServers && { Dns: dnsServers }),
    ...(groups && { GroupAdd: groups }),
    ...(privileged && { Privileged: true }),
    ...(pidsLimit && { PidsLimit: pidsLimit }),
    ...(memoryReservation && { MemoryReservation: memoryReservation }),
  };
}

/** The options in which a plain container differs from a node. */
export function plainOptions({ spec, finishing, watchedCommand }: DesiredContainer) {
  const { command, entrypoint, extras = {} } = spec;
  const { ports = [], tty, stdinOpen = false, init, stopSignal, stopSeconds = 10 } = extras;
  const bindings = (target: string) =>
    ports
      .filter((port) => port.target === target)
      .map(({ address, hostPort }) => ({ HostIp: address, HostPort: hostPort }));
  return {
    options: {
      ...(entrypoint !== undefined && { Entrypoint: [entrypoint] }),
      ...(command && { Cmd: [...command] }),
      // The command stays apart, because an image that is recovered from the container inherits its entrypoint.
      ...(watchedCommand && {
        Entrypoint: watchedCommand.slice(0, watchedCommand.length - (command?.length ?? 0)),
      }),
      ...(tty && { Tty: true, OpenStdin: stdinOpen }),
      ExposedPorts: Object.fromEntries(
        [...ports.map(({ target }) => target), ...(extras.exposedPorts ?? [])].map((port) => [port, {}]),
      ),
      ...(stopSignal !== undefined && { StopSignal: stopSignal }),
      StopTimeout: stopSeconds,
    },
    hostOptions: {
      PortBindings: Object.fromEntries(ports.map(({ target }) => [target, bindings(target)])),
      RestartPolicy: restartPolicyOptions(restartPolicyOf(extras, finishing)),
      ...(init && { Init: true }),
    },
  };
}
