/** Builds the specs of the global services that make up a gateway. */
import {
  CLUSTER_LABEL,
  CliError,
  GATEWAY_PROGRAM,
  type GatewayPart,
  type GatewaySite,
  gatewayLabels,
  type HostPort,
} from '@rollcall/deploy';
import { gatewayPartOptions } from '../../docker/gateway-options.ts';
import type { LogConfig } from '../../docker/log-config.ts';
import { NS_PER_SECOND, type ServiceSpec, type TaskTemplate } from '../engine/objects.ts';
import { withPlacement } from '../engine/placement.ts';
import { taskHealthcheck } from '../engine/task-health.ts';
import { holderTemplate, revised } from '../engine/task-template.ts';
import { IMAGE_LABEL, TITLE_LABEL } from '../engine/tasks.ts';
import { MANAGER_LABEL } from '../model.ts';
import { portHolderService, updateConfigs } from '../services.ts';

/** Linux's limit for one argument, including its terminator. */
const TABLE_KIB = 128;

/** A gateway outlives each of its apps, so it has services and hosts like a cluster. No app can have this name. */
export const gatewayCluster = ({ port }: GatewaySite) => `_gateway-${port}`;
export const serverName = ({ port }: GatewaySite) => `rollcall-gateway-${port}`;
export const tableName = (site: GatewaySite) => `${serverName(site)}-table`;
export const linkName = (app: string) => `rollcall-link-${app.replaceAll('.', '-')}`;

export interface PartInputs {
  readonly site: GatewaySite;
  /** The name by which the hosts find the image. */
  readonly image: string;
  readonly imageId: string;
  readonly log: LogConfig;
  readonly managerId: string;
}

export function serverService(inputs: PartInputs): ServiceSpec {
  const spec = partService({ site: inputs.site, name: serverName(inputs.site) }, 'the gateway', inputs);
  const Healthcheck = { ...taskHealthcheck(undefined), Test: ['CMD', GATEWAY_PROGRAM, 'check'] };
  return {
    ...spec,
    TaskTemplate: changed(spec.TaskTemplate, { Healthcheck }),
    ...updateConfigs({ Parallelism: 0, Order: 'start-first' }),
  };
}

export function linkService(app: string, inputs: PartInputs): ServiceSpec {
  return partService({ site: inputs.site, name: linkName(app), app }, `the gateway's link to ${app}`, inputs);
}

export function sharedPortService(port: HostPort, inputs: PartInputs): ServiceSpec {
  return inGateway(portHolderService(inputs.site.owner, port, inputs.image, inputs.log), inputs);
}

/**
 * Each task applies the table on its host, and is healthy once the gateway there serves it. So a host that was down
 * gets the current table from Swarm, and a new table does not replace the gateway.
 *
 * @throws CliError `GATEWAY_FAILED` if the table is too large
 */
export function tableService(site: GatewaySite, server: ServiceSpec, table: string): ServiceSpec {
  if (Buffer.byteLength(table) >= TABLE_KIB * 1024) {
    throw new CliError(
      'GATEWAY_FAILED',
      `the table of host names exceeds ${TABLE_KIB} KiB, the limit on a Swarm`,
      {
        advice: 'Replace some of the host names in the routes with a wildcard.',
      },
    );
  }
  const Labels = { [TITLE_LABEL]: "the gateway's table" };
  return {
    ...server,
    Name: tableName(site),
    TaskTemplate: changed(server.TaskTemplate, { Args: ['keep', table], Labels }),
    ...updateConfigs({ Parallelism: 0, Order: 'stop-first' }),
  };
}

export function tableIn(spec: ServiceSpec | undefined): string {
  return spec?.TaskTemplate.ContainerSpec.Args?.[1] ?? '';
}

function partService(part: GatewayPart, title: string, inputs: PartInputs): ServiceSpec {
  const options = gatewayPartOptions(part, inputs.log);
  const TaskTemplate = changed(holderTemplate(options, inputs.image), {
    Args: options.Cmd,
    User: options.User,
    Labels: { ...gatewayLabels(part), [IMAGE_LABEL]: inputs.imageId, [TITLE_LABEL]: title },
    CapabilityAdd: options.HostConfig.CapAdd,
    StopGracePeriod: options.StopTimeout * NS_PER_SECOND,
  });
  return inGateway({ Name: part.name, TaskTemplate, Mode: { Global: {} } }, inputs);
}

function inGateway(spec: Omit<ServiceSpec, 'Labels'>, { site, managerId }: PartInputs): ServiceSpec {
  const cluster = gatewayCluster(site);
  return withPlacement(
    { ...spec, Labels: { [CLUSTER_LABEL]: cluster, [MANAGER_LABEL]: managerId } },
    cluster,
    [],
  );
}

function changed(template: TaskTemplate, changes: Partial<TaskTemplate['ContainerSpec']>): TaskTemplate {
  return revised({ ...template, ContainerSpec: { ...template.ContainerSpec, ...changes } });
}
