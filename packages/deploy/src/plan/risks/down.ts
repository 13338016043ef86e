import type { KeptContainer } from '../../model/kept-containers.ts';
import { isAnonymous } from '../../model/mounts.ts';
import { type Risk, riskyChanges } from '../../model/risk.ts';
import { allContainers } from '../../state/cluster.ts';
import { mounting } from '../../state/kept-containers.ts';
import type { KeptVolume } from '../../state/volumes/unused.ts';
import { abbreviate, counted } from '../../support/message.ts';
import type { Teardown } from '../desired.ts';
import { removedBy, vacatedVolumes } from '../teardown.ts';
import { mountName } from './data.ts';

/** The risks of `rollcall down`. For a local cluster from `rollcall up`, only deleted data counts. */
export function downRisks(teardown: Teardown, kept: readonly KeptContainer[] = []): Risk[] {
  const { cluster, service, deletesVolumes } = teardown;
  const releases = teardown.history.releases.length;
  const [all, removed, unused] = [allContainers(cluster), removedBy(teardown), vacatedVolumes(teardown)];
  const holders = mounting(
    kept,
    unused.map(({ source }) => source),
  );
  const { length } = kept.filter(
    (each) => (service ?? each.service) === each.service || holders.includes(each),
  );
  const texts = [
    ...unused.map((volume) => `${volumeText(volume)} will be deleted with all its data`),
    ...(length > 0 ? [`the kept files of ${counted(length, 'replaced container')} will be deleted`] : []),
  ];
  const deletions = (deletesVolumes ? texts : []).map((text): Risk => ({ kind: 'deletion', text }));
  if (cluster.engine.isLocal && !cluster.hasAppFile && !all.some(({ spec }) => spec?.isFromFile))
    return deletions;
  const services = [...new Set(removed.flatMap((each) => each.service ?? []))];
  const detached = deletesVolumes ? [] : unused.filter(isAnonymous);
  const history = `the history of ${counted(releases, 'release')} will be deleted with its images, so you cannot roll back`;
  return [
    ...riskyChanges([
      ...(services.length > 0 ? [`${abbreviate(services)} will be stopped and removed`] : []),
      ...(service === undefined && releases > 0 ? [history] : []),
      ...detached.map(
        (volume) => `${volumeText(volume)} will be kept, but the next deploy will not mount it`,
      ),
    ]),
    ...deletions,
  ];
}

function volumeText(volume: KeptVolume): string {
  return `${mountName(volume)} (${volume.path} of ${abbreviate(volume.nodes)})`;
}
