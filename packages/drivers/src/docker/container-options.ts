import { posix } from 'node:path';
import { type DesiredContainer, oneOffLabels } from '@rollcall/deploy';
import { appEntrypoint } from './app-command.ts';
import type { ContainerDefaults } from './container-defaults.ts';
import { createOptions } from './create-options.ts';
import type { LogConfig } from './log-config.ts';

/**
 * The Engine API's options for any container of a cluster. A one-off container has those of its service, except for
 * what makes a container reachable or keeps it running.
 *
 * @throws CliError `IMAGE_UNFIT`
 */
export function containerOptions(cluster: string, container: DesiredContainer, defaults: ContainerDefaults) {
  const { spec, oneOff } = container;
  const options = createOptions(cluster, container, defaults, true);
  if (!oneOff) return options;
  const { command, attachment } = oneOff;
  const words = [...(oneOff.standsIn ? [] : appEntrypoint(spec, defaults.image)), ...command];
  return {
    ...options,
    // This bypasses Rollcall's init, and an explicit entrypoint also discards the image's CMD.
    Entrypoint: words,
    Cmd: [],
    Labels: { ...spec.labels, ...oneOffLabels(cluster, oneOff) },
    Healthcheck: { Test: ['NONE'] },
    ExposedPorts: {},
    Tty: false,
    OpenStdin: false,
    ...(attachment && { Tty: attachment.hasTerminal, AttachStdin: true, OpenStdin: true, StdinOnce: true }),
    HostConfig: {
      ...options.HostConfig,
      PortBindings: {},
      RestartPolicy: { Name: 'no' },
      ...(attachment ? attachedSettings(words) : jobSettings(options.HostConfig.LogConfig)),
    },
  };
}

function attachedSettings([program = '']: readonly string[]) {
  return {
    AutoRemove: true,
    // The output may be a database dump or a console session.
    LogConfig: { Type: 'none', Config: {} },
    // PID 1 ignores the signals that it does not handle, such as Ctrl-C. An image's own init must stay PID 1.
    Init: !/tini|init$/.test(posix.basename(program)),
  };
}

/** A job's output is read from its log. */
function jobSettings(log: LogConfig) {
  return log.Type === 'none' ? { LogConfig: { Type: 'json-file', Config: {} } } : {};
}
