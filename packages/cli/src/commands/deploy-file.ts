/** `rollcall deploy` without an image. */

import { relative } from 'node:path';
import { clientAddressWarnings } from '../cluster/client-addresses.ts';
import { applyApp } from '../deploy/app/apply.ts';
import { withUsableBind } from '../deploy/app/balancers.ts';
import { Checkout } from '../deploy/app/checkout.ts';
import type { Project } from '../deploy/app/file/project.ts';
import { type PreparedImage, type PreparedImages, prepareImages } from '../deploy/app/images.ts';
import { planApp } from '../deploy/app/plan.ts';
import { readProvenance } from '../deploy/app/provenance.ts';
import { readApp, readFileContents, rejectLocalMounts } from '../deploy/app/read-app.ts';
import type { ConvergeOptions } from '../deploy/converge/converge.ts';
import { History } from '../deploy/releases/history.ts';
import { deployRisks } from '../deploy/risks/deploy.ts';
import type { Engine } from '../engine/engine.ts';
import { warnIfUpgradeDue } from '../images/running-builds.ts';
import { appPlanText, risksText } from '../output/plan-text.ts';
import { appResultText } from '../output/result-text.ts';
import { createPaint } from '../output/text.ts';
import { confirm } from './confirm.ts';
import { connectToOrchestrator } from './open-cluster.ts';
import type { CommandHost } from './parser/command.ts';

export interface FileDeployOptions extends ConvergeOptions {
  readonly cluster: string | undefined;
  readonly 'dry-run': boolean;
  readonly yes: boolean;
}

export async function deployFile(
  project: Project,
  options: FileDeployOptions,
  host: CommandHost,
): Promise<void> {
  const { stdout, progress, directory = process.cwd() } = host;
  const paint = createPaint(stdout);
  const app = await readApp(project, options.cluster, progress);
  const [contents, checkout] = await Promise.all([
    readFileContents(app, project),
    Checkout.read(project.directory),
  ]);
  const provenance = await readProvenance(project, checkout);
  const { swarm: settings } = app.cluster;
  const location = { name: app.name, host: app.cluster.host || undefined, isFromFile: true };
  const { engine, orchestrator } = await connectToOrchestrator(location, host, settings !== undefined);
  const { swarm } = orchestrator;
  if (!engine.isLocal) await rejectLocalMounts(app, project);
  // The lock is taken after the build, so that a long one does not delay someone else's rollback.
  const sources = app.services.map(({ source }) => source);
  const images = await prepareImages(sources, { name: app.name, compose: project.compose, engine }, host);
  await host.lock(engine, app.name);

  const [found, history] = await Promise.all([orchestrator.read(), History.read({ name: app.name, engine })]);
  const state = { cluster: found, history };
  const bound = await withUsableBind(app, found, options['dry-run'], host);
  const loaded = { app: bound, project, contents, checkout, provenance };
  const files = project.files.map(({ path }) => relative(directory, path)).join(', ');
  const heading = `Plan for ${app.name} at ${engine.host}, from ${files}:`;
  let plan = await planApp(loaded, images.byService, found);
  const additions = ((await swarm?.newHosts()) ?? []).map((name) => `add the host ${name}`);
  stdout.write(appPlanText(heading, plan, [...additions, ...images.transfers], paint));
  const risks = await deployRisks(loaded, plan, images.byService, state, options);
  stdout.write(risksText(risks, paint));
  if (options['dry-run']) return await warnIfUpgradeDue(found, host);
  const isProtected = history.app.isProtected || app.cluster.protect === true;
  const guard = { cluster: found, isProtected, yes: options.yes };
  await confirm(risks, { ...guard, isInPlan: true }, host);

  if (settings) await swarm?.prepare(settings, options);
  await images.deliver();
  if (images.transfers.length > 0) {
    // A pulled image may turn out to differ, and to have another port or volume.
    const pulled = await withConfigs(images, engine);
    const delivered = await planApp(loaded, pulled, found);
    if (delivered.changes.length !== plan.changes.length)
      stdout.write(appPlanText('After the pull:', delivered, [], paint));
    plan = delivered;
    const all = await deployRisks(loaded, plan, pulled, state, options);
    const unconfirmed = all.filter(({ text }) => !risks.some((each) => each.text === text));
    await confirm(unconfirmed, guard, host);
  }
  const release = await applyApp(loaded, plan, state, orchestrator, options, host);
  await swarm?.settle(options);
  const headline = `${app.name} runs release ${release.number}`;
  if (plan.changes.length + plan.balancerChanges.length === 0) {
    stdout.write(`${headline}\n`);
    return await warnIfUpgradeDue(found, host);
  }
  const [overview, now] = await Promise.all([orchestrator.status(), orchestrator.read()]);
  host.print(appResultText(headline, overview, engine.host, paint));
  for (const warning of await clientAddressWarnings(now)) progress.warn(warning);
  await warnIfUpgradeDue(now, host);
}

async function withConfigs(
  { byService }: PreparedImages,
  engine: Engine,
): Promise<Map<string, PreparedImage>> {
  const entries = [...byService].map(async ([service, image]) => {
    return [service, { ...image, config: (await engine.finishedImage(image.name))?.config }] as const;
  });
  return new Map(await Promise.all(entries));
}
