/** `rollcall deploy` without an image. */

import { relative } from 'node:path';
import {
  allProblems,
  Checkout,
  dataGuard,
  deployRisks,
  desiredApp,
  findData,
  missingPreviewData,
  type PreparedImage,
  type PreparedImages,
  type Preview,
  type Project,
  placeMounts,
  placePreview,
  prepareImages,
  previewExpiry,
  readApp,
  readProvenance,
  withOwnNetworks,
  withoutProductionKeys,
  withUsableBind,
} from '@rollcall/app-file';
import { checkServer, HeadStart, withholdCredentials } from '@rollcall/app-file/internal';
import {
  checkedPlan,
  clientAddressWarnings,
  containersOf,
  createContext,
  type DataRequest,
  type Driver,
  type Engine,
  History,
  type Risk,
  readPreviews,
  recordPreview,
  requireCluster,
  requireKind,
  serviceContainers,
  withData,
} from '@rollcall/deploy';
import { mayMigrate, removeAbandonedRehearsals } from '@rollcall/deploy/internal';
import { upgradeWarnings, warnIfUpgradeDue } from '@rollcall/drivers';
import { appResultText } from '../output/result-text.ts';
import { createPaint } from '../output/text.ts';
import { type ChangeOptions, change, type Intent } from './change.ts';
import type { CommandHost } from './command.ts';
import { connectToDriver, resumeRestore } from './open-cluster.ts';
import { type RehearsalOptions, reportPass, requireSameRelease, runRehearsal } from './rehearse.ts';
import { expirePreviews } from './remove-previews.ts';

/** A long build must not delay someone else's rollback. After a shorter one, the cluster need not be read again. */
const LOCKED_BUILD_MS = 5_000;

export interface FileDeployOptions extends ChangeOptions, RehearsalOptions {
  readonly cluster: string | undefined;
  readonly 'install-docker'?: boolean;
  readonly rebuild?: boolean;
  readonly 'take-host'?: readonly string[] | undefined;
  readonly 'start-empty'?: readonly string[] | undefined;
  readonly recovery?: DataRequest['recovery'];
}

export async function deployFile(
  project: Project,
  options: FileDeployOptions,
  host: CommandHost,
  preview?: Preview,
): Promise<void> {
  const read = await readApp(
    project,
    options.cluster,
    host.progress,
    preview && ((resolved) => withOwnNetworks(withoutProductionKeys(resolved))),
  );
  const { name, cluster, services } = read.app;
  const sources = services.map(({ source }) => source);
  const headStart = cluster.host
    ? new HeadStart(
        sources,
        { name, project, server: cluster.host, rebuilds: options.rebuild === true },
        host,
      )
    : undefined;
  try {
    await deployApp({ ...read, project, preview, headStart }, options, host);
  } finally {
    await headStart?.close();
  }
}

interface Deployment extends Awaited<ReturnType<typeof readApp>> {
  readonly project: Project;
  readonly preview: Preview | undefined;
  readonly headStart: HeadStart | undefined;
}

async function deployApp(
  { app, document, contents, project, preview, headStart }: Deployment,
  options: FileDeployOptions,
  host: CommandHost,
): Promise<void> {
  const { stdout, progress, directory = process.cwd() } = host;
  const checkout = await Checkout.read(project.directory);
  const provenance = await readProvenance(project, checkout);
  const location = { name: app.name, host: app.cluster.host || undefined, isFromFile: true };
  const { engine, driver } = await connectToDriver(location, host, app.cluster, options);
  const placed = preview
    ? await placePreview(app, document, preview, progress)
    : await placeMounts(app, document, project, !engine.isLocal);
  if (placed.problems.length > 0)
    project.reject([...placed.problems, ...(await allProblems(document, project))]);
  const lockAndRead = async () => {
    await host.lock(engine, app.name);
    const [cluster, history, previews] = await Promise.all([
      driver.read(),
      History.read({ name: app.name, engine }),
      readPreviews(engine),
    ]);
    requireKind(preview ? 'preview' : 'app', cluster, previews);
    if (!options['dry-run'] && cluster.containers.some(({ spec }) => spec?.backup))
      await removeAbandonedRehearsals({ ...cluster, clock: host.clock });
    const isResumed =
      !options['dry-run'] && !options.rehearse && (await resumeRestore(driver, cluster, options, host));
    return { cluster: isResumed ? await driver.read() : cluster, history, previews };
  };
  const before = await lockAndRead();
  if (options.rehearse) await requireCluster(before.cluster);
  await checkServer(placed.app, before.cluster, progress);
  const { recovery, 'start-empty': startEmpty = [] } = options;
  const decide = dataGuard({ app: placed.app, project, driver }, { recovery, startEmpty }, host);
  const early = await decide(before);
  const restored = early.fills?.flatMap(({ sources }) => sources);
  const data = preview
    ? { missing: missingPreviewData(placed.data, before.cluster), risks: [] }
    : await findData(placed, project.directory, before.cluster, restored);
  let timer: NodeJS.Timeout | undefined;
  let unlocking: Promise<void> | undefined;
  const beforeBuild = async () => {
    timer ??= setTimeout(() => (unlocking = host.unlock()), LOCKED_BUILD_MS);
  };
  const existing = serviceContainers(before.cluster);
  const containers = new Map(app.services.map((each) => [each.service, containersOf(each, existing)]));
  const prepared = await prepareImages(
    app.services.map(({ source }) => source),
    {
      name: app.name,
      project,
      engine,
      containers,
      recorded: before.history.builds,
      rebuilds: options.rebuild === true,
      isPreview: preview !== undefined,
    },
    // Even a dry run builds, and therefore needs the base images.
    { ...host, deferredImages: undefined, beforeBuild, headStart },
  ).finally(() => {
    clearTimeout(timer);
    return unlocking;
  });

  let state = unlocking ? await lockAndRead() : before;
  const decision = unlocking ? await decide(state) : early;
  for (const warning of decision.warnings) progress.warn(`${warning}.`);
  const bound = await withUsableBind(placed.app, state.cluster, options['dry-run'], host);
  const written = {
    app: bound,
    project,
    contents,
    configs: placed.configs,
    missingData: data.missing,
    checkout,
    provenance,
    builds: prepared.builds,
  };
  const loaded = await withholdCredentials(written, state, progress);
  const findings: Risk[] = [];
  const intend = async (images: PreparedImages['byService']): Promise<Intent> => {
    const desired = withData(await desiredApp(loaded, images, state, options, host), decision, state.history);
    return {
      desired: { ...desired, takesHosts: options['take-host'] },
      others: desired.others,
      risks: async (plan) => [
        ...(await deployRisks(loaded, plan, images, state, options)),
        ...data.risks,
        ...decision.risks,
        ...findings,
      ],
    };
  };
  let { transfers } = prepared;
  const deliver = async () => {
    // The record comes first, so that a preview expires even if its deploy fails.
    if (preview) await recordPreview(preview, previewExpiry(app), engine);
    await prepared.deliver();
    return transfers.length > 0 ? await intend(await withConfigs(prepared, engine)) : undefined;
  };
  let intent = await intend(prepared.byService);
  const isAutomatic =
    bound.cluster.rehearse &&
    state.history.current &&
    !recovery &&
    !options['skip-rehearsal'] &&
    !options['dry-run'];
  const context = createContext(driver, state.cluster, host, options);
  if (options.rehearse || (isAutomatic && mayMigrate(await checkedPlan(intent.desired, context)))) {
    const { desired } = (await deliver()) ?? intent;
    findings.push(
      ...(await runRehearsal({ app, plan: await checkedPlan(desired, context) }, context, options, host)),
    );
    if (options.rehearse) return reportPass(findings, options, host);
    state = requireSameRelease(state, await lockAndRead());
    [intent, transfers] = [await intend(await withConfigs(prepared, engine)), []];
  }
  const { cluster: found, history } = state;
  const request = {
    ...intent,
    driver,
    cluster: found,
    source: project.files.map(({ path }) => relative(directory, path)).join(', '),
    isProtected: history.app.isProtected || bound.cluster.protect === true,
    images: { transfers, deliver },
    announcement: recovery && ({ kind: 'restore', action: 'recovery from backups' } as const),
  };
  const outcome = await change(request, options, host);
  const headline = `${app.name} runs release ${history.current?.number}`;
  if (outcome?.isChanged) await printResult(headline, driver, host);
  else {
    if (outcome) stdout.write(`${headline}\n`);
    await warnIfUpgradeDue(found, host);
  }
  if (preview?.url) stdout.write(`Preview URL: ${preview.url}\n`);
  await expirePreviews(
    {
      app: preview?.app ?? app.name,
      engine,
      records: state.previews.filter(({ cluster }) => cluster !== app.name),
    },
    options['dry-run'],
    host,
  );
}

async function printResult(headline: string, driver: Driver, host: CommandHost): Promise<void> {
  const { stdout, progress } = host;
  const now = await driver.read();
  const [overview, ...warnings] = await Promise.all([
    driver.status(now),
    clientAddressWarnings(now),
    upgradeWarnings(now, host),
  ]);
  host.print(appResultText(headline, overview, now.engine.host, createPaint(stdout)));
  for (const warning of warnings.flat()) progress.warn(warning);
}

async function withConfigs(
  { byService }: PreparedImages,
  engine: Engine,
): Promise<Map<string, PreparedImage>> {
  const entries = [...byService].map(async ([service, image]) => {
    return [
      service,
      { ...image, config: (await engine.finishedImage(image.name))?.config ?? image.config },
    ] as const;
  });
  return new Map(await Promise.all(entries));
}
