/** Reads the IPv6 configuration of an engine's host, which the Engine API does not report. */

import type { HostIpv6 } from '@rollcall/deploy';
import type { Docker } from '@rollcall/docker';
import { runInHostNetwork } from './host-script.ts';

/** A kernel without IPv6 has none of these files. */
const SCRIPT = '$0 grep -sH . /proc/net/if_inet6 /proc/net/ipv6_route /proc/sys/net/ipv6/conf/*/accept_ra';
/** `RTF_DEFAULT` in linux/ipv6_route.h: the kernel learned this default route from a router advertisement. */
const ADVERTISED = 0x1_0000;

/** @param imageId an image with Rollcall's runtime */
export async function readHostIpv6(docker: Docker, imageId: string): Promise<HostIpv6> {
  return parseHostIpv6((await runInHostNetwork(docker, imageId, SCRIPT)).output);
}

/** Parses lines of the form `PATH:LINE`. */
export function parseHostIpv6(text: string): HostIpv6 {
  const addresses = [...text.matchAll(/if_inet6:(?:\w+ +){3}00 +\w+ +(\S+)/g)];
  const routes = [...text.matchAll(/ipv6_route:(?:\w+ +){8}(\w+) +(\S+)/g)];
  const advertised = routes.flatMap(([, flags = '', name = '']) =>
    Number.parseInt(flags, 16) & ADVERTISED ? [name] : [],
  );
  return {
    hasAddress: addresses.some(([, name = '']) => !/^(docker0|br-[0-9a-f]{12})$/.test(name)),
    autoconfigured: [...new Set(advertised)].filter((name) => !text.includes(`/${name}/accept_ra:2`)),
  };
}
