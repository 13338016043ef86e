/** An app's volumes have its name, so a renamed app that takes over its own hosts starts without them. */

import type { FoundContainer } from '../../model/container.ts';
import { clusterContainers } from '../../model/labels.ts';
import { isAnonymous } from '../../model/mounts.ts';
import type { Risk } from '../../model/risk.ts';
import type { Planning } from '../../plan/planning.ts';
import { mountName, plannedMounts, writtenMounts } from '../../plan/risks/data.ts';
import type { Conflict } from '../../state/gateway/ownership.ts';
import { serviceContainers } from '../../state/workload.ts';
import { abbreviate } from '../../support/message.ts';

/** Marks the hosts that move from an app whose data this one expects at the same paths, but does not mount. */
export function leftDataRisks(moved: readonly Conflict[], { desired, observed: { all } }: Planning): Risk[] {
  const workloads = (desired.workloads ?? []).filter(({ spec }) => !spec.isBuiltIn);
  const planned = workloads.flatMap(({ spec }) => plannedMounts(spec, []));
  return [...new Set(moved.map(({ owner }) => owner))].flatMap((owner): Risk[] => {
    const containers = serviceContainers({ name: owner, all, containers: clusterContainers(owner, all) });
    const isDefined = ({ service }: FoundContainer) => workloads.some((each) => each.service === service);
    const own = containers.filter(({ spec }) => !spec?.isBuiltIn && !spec?.isJob);
    const anonymous = writtenMounts(own.filter(isDefined)).filter(isAnonymous);
    const left = [
      ...writtenMounts(own).filter(
        (old) => !isAnonymous(old) && planned.some(({ path }) => path === old.path),
      ),
      ...anonymous,
    ].filter((old) => !planned.some(({ source }) => source === old.source));
    if (left.length === 0) return [];
    const hosts = abbreviate(moved.filter((each) => each.owner === owner).map(({ host }) => host));
    const named = left.filter((each) => each.type === 'volume' && !isAnonymous(each));
    const advice = [
      `If you have renamed the app, remove "${owner}" without --volumes, by running \`down\` with the old name. Then deploy with:`,
      ...(named.length > 0 ? ['  volumes:'] : []),
      ...new Set(named.map(({ source }) => `    ${source.replace(`${owner}_`, '')}: { name: ${source} }`)),
      ...left
        .filter((each) => !named.includes(each))
        .map((each) => `  ${mountName(each)} mounted at ${each.path}`),
    ];
    const text = `${hosts} will be served without the data that "${owner}" has in ${abbreviate([...new Set(left.map(mountName))])}`;
    return [{ kind: 'change', text, advice }];
  });
}
