import type { DesiredContainer, HostPort } from '../model/container.ts';
import type { Cluster } from '../state/cluster.ts';

/** Creates and starts a port holder from a balancer's image. @throws CliError `PORT_TAKEN` */
export async function startPortHolder(
  port: HostPort,
  balancer: DesiredContainer,
  { name, engine }: Pick<Cluster, 'name' | 'engine'>,
): Promise<void> {
  const holder = await engine.createPortHolder(name, port, balancer);
  try {
    // The IPv6 network, through which IPv6 clients keep their addresses.
    for (const network of balancer.spec.networks ?? []) await engine.connect(network, holder);
    await engine.start(holder);
  } catch (error) {
    await engine.remove(holder);
    throw error;
  }
}
