/** How an app shares its server. */

import type { Published } from '../../model/container.ts';
import type { FoundGateway } from '../../model/gateway.ts';
import type { AppEntry } from './ownership.ts';
import type { HostTable } from './table.ts';

export interface Sharing {
  /** The ports of the first balancer after the change. */
  readonly published?: Published | undefined;
  /** Undefined if the app has its ports to itself. */
  readonly shared?: SharedPorts | undefined;
  /** The gateways that the app leaves, or that only use its holders. */
  readonly former: readonly GatewayState[];
}

export interface SharedPorts {
  readonly gateway: GatewayState;
  readonly published: Published;
  readonly entry: AppEntry;
  /** The hosts that the app's containers have now. */
  readonly currentHosts: readonly string[];
  /** The entry of the app that has the ports, unless it is in the table or gone. */
  readonly ownerEntry: AppEntry | undefined;
  /** The ports of the owner's running holders. */
  readonly openPorts: readonly number[];
  /** The apps whose balancers cannot work behind a gateway. */
  readonly outdated: readonly string[];
  /** The other apps run on another kind of engine. */
  readonly isForeign: boolean;
  /** The app's balancer image is newer than the gateway's. */
  readonly isUpgrade: boolean;
}

export interface GatewayState extends FoundGateway {
  readonly table: HostTable;
  /** It keeps serving even if only the owner of the ports is left. */
  readonly mustStay?: boolean;
}
