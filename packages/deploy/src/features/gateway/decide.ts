/** Decides what the table becomes. The plan does so first, and each step again under the server's lock. */
import { CliError } from '../../model/errors.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import {
  type Conflict,
  findConflicts,
  findDefaulted,
  rejectConflicts,
  withEntry,
} from '../../state/gateway/ownership.ts';
import type { GatewayState, SharedPorts } from '../../state/gateway/sharing.ts';
import { type HostTable, hostsIn } from '../../state/gateway/table.ts';
import { requireShareable } from './limits.ts';

export interface Tables {
  /** While the services change, the app has both its old hosts and the new ones that were free. */
  readonly during: HostTable;
  readonly after: HostTable;
  /** The hosts that move to the app once its nodes serve them. */
  readonly moved: readonly Conflict[];
  /** The hosts that have moved to another app, and stay there. */
  readonly lost: readonly Conflict[];
  /** The hosts that another app's route `/` loses at once. */
  readonly diverted: readonly Conflict[];
}

/** @throws CliError `HOST_TAKEN`, `PORT_TAKEN`, `IMAGE_UNFIT`, `USAGE` */
export function decideTables(shared: SharedPorts, { whole, takesHosts = [], previewOf }: DesiredApp): Tables {
  const { gateway, entry, currentHosts } = shared;
  const before = tableBefore(shared);
  const stray = takesHosts.find((host) => !entry.hosts.includes(host));
  if (stray !== undefined)
    throw new CliError('USAGE', `--take-host ${stray} is not in any route of this app`, {
      advice: 'Add it to the route of a service first.',
    });
  const conflicts = findConflicts(before, entry, previewOf);
  const defaulted = findDefaulted(before, { ...entry, hosts: except(entry.hosts, conflicts) });
  const moved = [...conflicts, ...defaulted].filter(({ host }) => takesHosts.includes(host));
  const lost = conflicts.filter((each) => !moved.includes(each));
  // An app whose host has moved away can still be scaled, restarted and rolled back.
  const isMember = gateway.links.some(({ app }) => app === entry.name);
  const isTolerated = ({ host }: Conflict) =>
    whole ? whole === 'rollback' : isMember && currentHosts.includes(host);
  rejectConflicts(
    lost.filter((each) => !isTolerated(each)),
    gateway.site,
  );
  requireShareable(shared, before, whole === 'deploy' || !isMember);
  return {
    during: withEntry(before, {
      ...entry,
      hosts: [...hostsIn(before, entry.name), ...except(entry.hosts, [...lost, ...moved])],
    }),
    after: withEntry(before, { ...entry, hosts: except(entry.hosts, lost) }),
    moved,
    lost,
    diverted: defaulted.filter((each) => !moved.includes(each)),
  };
}

/** Adds the app that has the ports, and drops those of which neither a host nor a link is left. */
function tableBefore({ gateway: { table, links }, ownerEntry }: SharedPorts): HostTable {
  const apps = table.apps.filter(
    ({ name, hosts }) => hosts.length > 0 || links.some(({ app }) => app === name),
  );
  if (!ownerEntry) return { ...table, apps };
  const hosts = except(ownerEntry.hosts, findConflicts(table, ownerEntry));
  return withEntry({ ...table, apps }, { ...ownerEntry, hosts });
}

function except(hosts: readonly string[], conflicts: readonly Conflict[]): string[] {
  return hosts.filter((host) => !conflicts.some((each) => each.host === host));
}

/** Only the owner's balancers can take the ports back, because no other app mounts the holders' volume. */
export function needsGateway({ apps }: HostTable, { site, mustStay }: GatewayState): boolean {
  return apps.some(({ name }) => mustStay || name !== site.owner);
}
