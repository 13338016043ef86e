import {
  CLUSTER_LABEL,
  GATEWAY_DIRECTORY,
  GATEWAY_PROGRAM,
  type GatewayPart,
  gatewayLabels,
  gatewayVolume,
} from '@rollcall/deploy';
import { holderOptions } from './balancer-ports.ts';
import type { LogConfig } from './log-config.ts';

/** A stopping gateway completes its requests for up to 30 s. */
const STOP_SECONDS = 40;

/** The Engine API's options for a gateway or a link, without the image. Neither has a network. */
export function gatewayPartOptions(part: GatewayPart, log: LogConfig) {
  const { site, name, app } = part;
  const { HostConfig, Healthcheck } = holderOptions(app ?? site.owner, [], log);
  return {
    name,
    Entrypoint: [GATEWAY_PROGRAM],
    Cmd: app ? ['link', app] : ['run'],
    User: '0:0',
    Labels: { ...gatewayLabels(part), ...(app && { [CLUSTER_LABEL]: app }) },
    Healthcheck,
    StopTimeout: STOP_SECONDS,
    HostConfig: {
      ...HostConfig,
      NetworkMode: 'none',
      Binds: [...HostConfig.Binds, `${gatewayVolume(site)}:${GATEWAY_DIRECTORY}`],
      // The gateway's workers drop root.
      CapAdd: app ? [] : ['SETUID', 'SETGID', 'KILL'],
    },
  };
}
