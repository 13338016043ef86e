import type { Cluster, ContainerOptions, TestContainer } from '@rollcall/testkit';

const GATEWAY = '/opt/rollcall/bin/gateway';
const SOCKETS = '/var/lib/rollcall-ports';
const TABLE = 'http 0.0.0.0:80\nhttps 0.0.0.0:443\napp bench\nhost *.internal bench\n';

/**
 * Starts another balancer behind a gateway, as on a server with several apps.
 *
 * @param aliases the hosts that lead to the gateway
 * @returns the balancer, the gateway and the link between them
 */
export async function startBehindGateway(
  cluster: Cluster,
  aliases: readonly string[],
  env: Record<string, string>,
): Promise<TestContainer[]> {
  const { stage, network } = cluster;
  const sockets = `${await stage.memoryVolume('sockets')}:${SOCKETS}`;
  const binds = [sockets, `${await stage.memoryVolume('gateway')}:/var/lib/rollcall-gateway`];
  const start = (entrypoint: string[], options: Partial<ContainerOptions> = {}) =>
    stage.run({
      image: 'rollcall/haproxy',
      entrypoint,
      binds,
      user: '0:0',
      network: 'none',
      healthCheck: 'never',
      ...options,
    });
  const hold = (port: number) => ['/opt/rollcall/bin/hold-port', String(port), `${SOCKETS}/0.0.0.0:${port}`];
  const holder = await start(hold(80), { network, aliases });
  await start(hold(443), { network: `container:${holder.id}` });
  const link = await start([GATEWAY, 'link', 'bench']);
  const gateway = await start([GATEWAY, 'run']);
  const { exitCode, stderr } = await gateway.exec([GATEWAY, 'apply', TABLE]);
  if (exitCode !== 0) throw new Error(stderr);
  // No holder has these names, so every request passes through the gateway.
  const held = { ROLLCALL_HELD_PORTS: '80=shared-http,443=shared-https' };
  const balancer = await cluster.balancer('ha2', { binds: [sockets], env: { ...env, ...held } });
  return [balancer.container, gateway, link];
}
