/** Invariant 12: no app runs on half-replaced or wrongly empty data. It reads none of Rollcall's records. */
import { CLUSTER_LABEL } from '@rollcall/deploy';
import type { Dataset, HostState } from './host-state.ts';
import { MemoryFiles } from './memory-files.ts';

/** Lists what the app's running containers, including its migrations, see instead of a dataset. */
export function differences(host: HostState, { cluster, files }: Dataset): string[] {
  return host.all.flatMap((container) => {
    const { name, state, labels, desired } = container;
    // No client can reach a scratch database, or the copy of a rehearsal.
    const isIsolated =
      desired?.spec.extras?.hostConfig?.['NetworkMode'] === 'none' || 'rollcall.rehearsal' in labels;
    if (state !== 'running' || labels[CLUSTER_LABEL] !== cluster || isIsolated) return [];
    return Object.entries(files[desired?.spec.service ?? ''] ?? {}).flatMap(([path, text]) => {
      const found = new MemoryFiles(host, container).read(path);
      return found === text ? [] : `${name} finds ${found ?? 'nothing'} at ${path}`;
    });
  });
}

/** All services of an app must have the same one of its datasets. */
export function wrongData(host: HostState): string | undefined {
  for (const cluster of new Set(host.datasets.map((each) => each.cluster))) {
    const found = host.datasets
      .filter((each) => each.cluster === cluster)
      .map((each) => differences(host, each));
    if (found.every(({ length }) => length > 0))
      return `12: ${cluster} runs on half-replaced or missing data: ${[...new Set(found.flat())].join(', ')}`;
  }
  return undefined;
}
