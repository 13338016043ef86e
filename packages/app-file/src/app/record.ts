import {
  type AppRecord,
  type Deployed,
  type DesiredContainer,
  fallBack,
  markPending,
  type NextRelease,
  NO_RELEASE,
  type ReleaseRecord,
  type Workload,
  writtenSources,
} from '@rollcall/deploy';
import type { ImageHost } from '@rollcall/drivers';
import { requireFitBalancers } from '../specs/balancers.ts';
import { envFileNames } from './provenance.ts';
import type { LoadedApp } from './read-app.ts';

/** Records the deploy of an app file as a release, and returns to the current one if it fails. */
export function fileRecord(
  loaded: LoadedApp,
  {
    next,
    workloads,
    balancers,
  }: {
    readonly next: NextRelease;
    readonly workloads: readonly Workload[];
    readonly balancers: readonly DesiredContainer[];
  },
  { cluster, history }: Deployed,
  host: ImageHost,
): ReleaseRecord {
  const record = nextRecord(loaded, history.app);
  return {
    async begin(changes) {
      if (changes.some(({ kind }) => kind === 'balancer'))
        await requireFitBalancers(balancers, loaded.app, cluster.engine, host);
      await next.begin();
      // A deploy that fails may leave data to guard. It neither transfers the app nor lifts its protection.
      const { isProtected, repository = history.current ? undefined : record.repository } = history.app;
      await history.setApp({
        ...history.app,
        isProtected: isProtected || record.isProtected,
        ...(repository && { repository }),
      });
      if (changes.length > 0) await markPending(cluster, history.current?.number ?? NO_RELEASE);
    },
    async commit({ read }) {
      await history.withBuilds(loaded.builds, async () =>
        next.finish(await read(), loaded.provenance, workloads),
      );
      await history.setApp(record);
    },
    // Without a release, the containers stay, and the next run continues.
    async recover(failure) {
      const error = history.current ? await fallBack(history.current, cluster, failure) : failure.error;
      await next.pruneCopies();
      return error;
    },
  };
}

/** Only `protect: false` lifts the protection, because an old checkout does not have the key. */
function nextRecord({ app, project, checkout, credentials }: LoadedApp, stored: AppRecord): AppRecord {
  // A shallow clone does not know the roots.
  const isKnown = checkout?.isShallow && checkout.repository.location === stored.repository?.location;
  const repository = checkout && !isKnown ? checkout.repository : stored.repository;
  const left = (stored.left ?? []).filter(({ service, source }) =>
    app.services.every(
      (each) => each.service !== service && !writtenSources(each.spec.volumes).includes(source),
    ),
  );
  return {
    isProtected: app.cluster.protect ?? stored.isProtected,
    envFiles: envFileNames(project, checkout),
    ...(repository && { repository }),
    ...(credentials && { credentials }),
    ...(left.length > 0 && { left }),
  };
}
