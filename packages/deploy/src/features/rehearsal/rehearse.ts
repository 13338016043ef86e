/** Tries a deploy on a copy of the app with its data. See docs/internals/rehearsal.md. */

import { type Change, isDeployed, serviceChanges } from '../../execute/change.ts';
import type { DesiredApp } from '../../plan/desired.ts';
import { type DriverContext, imageResolver } from '../../plan/driver.ts';
import { all } from '../../support/async.ts';
import { Copy } from './copy.ts';
import { type ListedPaths, Site } from './pages.ts';
import { type Prepared, prepareRehearsal } from './prepare.ts';
import type { Migration, RehearsalReport } from './report.ts';
import { Sandbox } from './sandbox.ts';
import { hasData, SQL_KINDS } from './snapshots.ts';
import { judge, pageNotes } from './verdict.ts';

interface PlannedDeploy {
  readonly desired: DesiredApp;
  readonly changes: readonly Change[];
}

/** Whether a deploy runs a migration, or starts an image that may migrate by itself. */
export function mayMigrate({ desired: { workloads = [] }, changes }: PlannedDeploy): boolean {
  const isDeclared = workloads.some(({ spec }) => spec.beforeDeploy || spec.isJob);
  const isUpgrade = serviceChanges(changes).some(
    ({ action, service }) =>
      action === 'replace' &&
      workloads.some(
        (each) =>
          each.service === service && (each.isPulled || !isDeclared) && !each.spec.isBuiltIn && !each.imageId,
      ),
  );
  return isUpgrade || changes.some(({ action }) => action === 'run');
}

/**
 * Call it under the cluster's lock, which it releases once it has read production.
 *
 * @throws CliError if the rehearsal itself cannot take place
 */
export async function rehearse(
  plan: PlannedDeploy,
  paths: ListedPaths,
  given: DriverContext,
): Promise<RehearsalReport> {
  const context = { ...given, imageOf: imageResolver(given.driver) };
  context.progress.waiting('the backups for the rehearsal');
  const prepared = await prepareRehearsal(plan.desired, context);
  const { needs, secrets, storage, data, running } = prepared;
  const deployed = serviceChanges(plan.changes)
    .filter(isDeployed)
    .map(({ service }) => service);
  return await Sandbox.open(needs, { ...context, secrets }, async (sandbox) => {
    const copy = new Copy(sandbox, storage);
    const notes = [
      ...prepared.notes,
      ...(await copy.restore(data, running.backing)),
      ...(await catchUp(copy, prepared)),
    ];
    const findings = await deployInCopy(copy, prepared, deployed, paths);
    context.progress.waiting('the removal of the copy');
    const snapshots = data.map(({ snapshot: { service, id, time, isEmpty }, isFresh }) => ({
      service,
      id,
      time,
      isEmpty,
      isFresh,
    }));
    return { ...findings, snapshots, notes: [...notes, ...findings.notes] };
  });
}

/** A snapshot that is not fresh is often the one from just before the running release's own migration. @returns notes */
async function catchUp(copy: Copy, { running }: Prepared): Promise<string[]> {
  const notes: string[] = [];
  for (const each of running.migrations) {
    copy.sandbox.context.progress.done(each.service, 'migrating the copy to the running release');
    const { exitCode } = await copy.migrate(each);
    if (exitCode !== 0)
      notes.push(
        `The running release's migration of ${each.service} fails in the copy. It may need the internet, or a newer backup`,
      );
  }
  return notes;
}

/** @param deployed the services that the plan replaces or runs */
async function deployInCopy(
  copy: Copy,
  { running, next, data }: Prepared,
  deployed: readonly string[],
  paths: ListedPaths,
): Promise<Omit<RehearsalReport, 'snapshots'>> {
  const { progress } = copy.sandbox.context;
  const isDue = ({ service }: { service: string }) => deployed.includes(service);
  const [old, fresh] = [new Site(copy, running.servers, paths), new Site(copy, next.servers, paths)];
  const before = await old.visit();
  const replaced = next.backing.filter(
    (each) => isDue(each) || !running.backing.some(({ service }) => service === each.service),
  );
  if (replaced.length > 0) {
    // Its connections would break.
    await old.stop();
    for (const each of replaced) await copy.start(each);
    await old.visit();
  }
  const observers = await all(
    data.filter(({ snapshot }) => SQL_KINDS.includes(snapshot.kind)),
    async (each) => ({ service: each.snapshot.service, ...(await copy.observe(each)) }),
  );
  const migrations: Migration[] = [];
  const isMigrated = () => migrations.every(({ exitCode }) => exitCode === 0);
  for (const each of next.migrations.filter(isDue)) {
    if (!isMigrated()) break;
    progress.done(each.service, 'migrating the copy to the new release');
    migrations.push(await copy.migrate(each));
  }
  const visits = [await old.visit()];
  await old.stop();
  const after = isMigrated() ? await fresh.visit() : undefined;
  await fresh.stop();
  const databases = await all(observers, async ({ service, stdin, result }) => {
    stdin.end();
    return { service, ...(await result) };
  });
  // This is a rollback. It also covers an app that migrates when it starts.
  if (after) visits.push(await old.visit());
  // This completes its log.
  if (judge(before, visits).failures.length > 0) await old.stop();
  const [runningRelease, newRelease] = [judge(before, visits), after && judge(before, [after], deployed)];
  const isUnproven =
    after?.pages.some(({ isError, status }) => isError && status) && newRelease?.comparedPages === 0;
  const works = newRelease?.failures.length === 0 && runningRelease.failures.length === 0 && !isUnproven;
  const isEmpty = !hasData(data.map(({ snapshot }) => snapshot));
  return {
    hasPassed: works && !isEmpty,
    isInconclusive: works && isEmpty,
    migrations,
    runningRelease,
    ...(newRelease && { newRelease }),
    databases,
    notes: pageNotes(before, after),
  };
}
