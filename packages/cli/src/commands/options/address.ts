import { parseAddress } from '../../model/networks.ts';
import { type OptionHelp, single } from './options.ts';

/** An option for a host address on which ports are published. */
export function address(help: OptionHelp) {
  return single({
    placeholder: 'ADDRESS',
    ...help,
    allowed: 'an IP address of the Docker host, 0.0.0.0 for all IPv4 addresses, or :: for all IPv6 addresses',
    read: parseAddress,
  });
}
