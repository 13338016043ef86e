/** A one-off container runs one command with the spec of a service. It is not a node and takes no traffic. */
import type { OneOff } from './container.ts';
import type { EngineContainer } from './engine-container.ts';
import { CLUSTER_LABEL } from './labels.ts';

export const ONE_OFF_LABEL = 'rollcall.one-off';
export const HOLDER_LABEL = 'rollcall.holder';
export const TERMINAL_LABEL = 'rollcall.terminal';

/** Without the labels of a node, the container is not part of any plan. */
export function oneOffLabels(cluster: string, { attachment }: OneOff): Record<string, string> {
  return {
    [CLUSTER_LABEL]: cluster,
    [ONE_OFF_LABEL]: 'true',
    ...(attachment && { [HOLDER_LABEL]: attachment.holder }),
    ...(attachment?.hasTerminal && { [TERMINAL_LABEL]: 'true' }),
  };
}

export function oneOffContainers(cluster: string, all: readonly EngineContainer[]): EngineContainer[] {
  return all.filter(({ labels }) => labels[CLUSTER_LABEL] === cluster && ONE_OFF_LABEL in labels);
}
