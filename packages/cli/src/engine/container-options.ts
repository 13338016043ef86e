import type { DesiredContainer } from '../model/container.ts';
import { oneOffLabels } from '../model/one-off.ts';
import { appEntrypoint } from './app-command.ts';
import type { ContainerDefaults } from './container-defaults.ts';
import { createOptions } from './create-options.ts';
import { serviceLinks } from './service-names.ts';

/**
 * The Engine API's options for any container of a cluster. A one-off container has those of its service, except for
 * what makes a container reachable or keeps it running.
 *
 * @throws CliError `IMAGE_UNFIT`
 */
export function containerOptions(cluster: string, container: DesiredContainer, defaults: ContainerDefaults) {
  const { spec, oneOff } = container;
  const options = createOptions(cluster, container, defaults);
  if (!oneOff) return options;
  const { LogConfig } = options.HostConfig;
  return {
    ...options,
    // This bypasses Rollcall's init, and an explicit entrypoint also discards the image's CMD.
    Entrypoint: [...appEntrypoint(spec, defaults.image), ...oneOff.command],
    Cmd: [],
    Labels: { ...spec.labels, ...oneOffLabels(cluster) },
    Healthcheck: { Test: ['NONE'] },
    ExposedPorts: {},
    NetworkingConfig: { EndpointsConfig: { [cluster]: serviceLinks(container.spec) } },
    HostConfig: {
      ...options.HostConfig,
      PortBindings: {},
      RestartPolicy: { Name: 'no' },
      // A job's output is read from its log.
      LogConfig: LogConfig.Type === 'none' ? { Type: 'json-file', Config: {} } : LogConfig,
    },
  };
}
