import { type Cluster, DUAL_STACK, ipv6NetworkName, type Progress } from '@rollcall/deploy';

/**
 * Reduces `all` to IPv4 on a host where the balancers' IPv6 network would be useless or harmful, and reports why. A cluster
 * that has this network keeps both, so that a passing fault of the host does not move its ports.
 *
 * @param imageId the balancers' image
 */
export async function usableBind(
  bind: string | undefined,
  imageId: string,
  { name, engine }: Pick<Cluster, 'name' | 'engine'>,
  progress: Progress,
): Promise<string | undefined> {
  if (bind !== DUAL_STACK || (await engine.network(ipv6NetworkName(name)))) return bind;
  const { hasAddress, autoconfigured } = await engine.hostIpv6(imageId);
  if (hasAddress && autoconfigured.length === 0) return bind;
  if (hasAddress) {
    // https://github.com/moby/moby/issues/43466
    const settings = autoconfigured.map((each) => `net.ipv6.conf.${each.replaceAll('.', '/')}.accept_ra=2`);
    progress.warn(
      "the balancers listen on IPv4 only, because Docker's IPv6 forwarding would remove the host's default route. " +
        `Add ${settings.join(' and ')} to a file in the host's /etc/sysctl.d, run \`sysctl --system\`, and repeat this command.`,
    );
  } else progress.print('The host has no IPv6 address, so the balancers listen on IPv4 only.\n');
  return '0.0.0.0';
}
