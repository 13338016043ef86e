/** Every command that changes a cluster does so through this file. */

import {
  type Announcement,
  all,
  BACKUP_IMAGE,
  type CheckedPlan,
  type Cluster,
  checkedPlan,
  createContext,
  type DesiredApp,
  type Driver,
  type DriverContext,
  executeMonitored,
  History,
  ownName,
  type Risk,
  type RolloutOptions,
  storageWarnings,
} from '@rollcall/deploy';
import { installText } from '@rollcall/drivers/internal';
import { post } from '@rollcall/monitor';
import { planText, risksText } from '../output/plan-text.ts';
import { createPaint } from '../output/text.ts';
import type { CommandHost } from './command.ts';
import { confirm } from './confirm.ts';

export interface ChangeOptions extends RolloutOptions {
  readonly 'dry-run': boolean;
  readonly yes?: boolean;
}

export interface Intent {
  readonly desired: DesiredApp;
  readonly risks?: (plan: CheckedPlan) => Promise<readonly Risk[]>;
  /** The services that an app file leaves alone. */
  readonly others?: readonly string[];
}

interface ChangeRequest extends Intent {
  readonly driver: Driver;
  /** The state from which `desired` was derived. */
  readonly cluster: Cluster;
  /** By default, as the server has recorded it. */
  readonly isProtected?: boolean;
  /** The app files or the release. With a source, the plan is part of the result on stdout; otherwise it is progress. */
  readonly source?: string;
  readonly images?: {
    /** Describes how each missing image reaches the engine. */
    readonly transfers: readonly string[];
    /** @returns the intent with what the images have revealed, if any were transferred */
    deliver(): Promise<Intent | undefined>;
  };
  /** For the webhook. A deploy and a rollback need none, and `none` also leaves the monitor's alerts on. */
  readonly announcement?: Announcement | 'none' | undefined;
  readonly overrides?: Pick<DriverContext, 'read' | 'keyFile'>;
}

/**
 * Plans a change, prints the plan, has its risks confirmed, and executes it.
 *
 * @returns undefined after a dry run
 */
export async function change(
  request: ChangeRequest,
  options: ChangeOptions,
  host: CommandHost,
): Promise<{ readonly isChanged: boolean } | undefined> {
  const { driver, cluster, source, images } = request;
  const { stdout, stderr, progress, deferredImages } = host;
  const context = { ...createContext(driver, cluster, host, options), ...request.overrides };
  const isResult = options['dry-run'] || source !== undefined;
  const paint = createPaint(isResult ? stdout : stderr);

  let { plan, risks } = await assess(request, context);
  const heading = `Plan for ${cluster.name} at ${cluster.engine.host}${source ? `, from ${source}` : ''}:`;
  const transfers = images
    ? [...(await ownTransfers(plan, cluster)), ...images.transfers]
    : [...(deferredImages?.values() ?? [])];
  const text = planText(heading, { ...plan, transfers, others: request.others }, paint);
  progress.end();
  if (isResult) stdout.write(text + risksText(risks, paint));
  else progress.print(text);

  if (!options['dry-run']) {
    const { isProtected = risks.length > 0 && (await History.read(cluster)).app.isProtected } = request;
    const guard = { cluster, isProtected, yes: options.yes === true };
    await confirm(risks, { ...guard, isInPlan: isResult }, host);
    const revised = await images?.deliver();
    if (revised) {
      // A pulled image may turn out to differ, and to have another port or volume.
      const next = await assess(revised, context);
      const [before, after = ''] = [plan, next.plan].map((each) => planText('After the pull:', each, paint));
      if (after !== before) stdout.write(after);
      const unconfirmed = next.risks.filter((risk) => !risks.some((each) => each.text === risk.text));
      await confirm(unconfirmed, guard, host);
      plan = next.plan;
    }
  }
  for (const warning of await storageWarnings(plan, cluster)) progress.warn(warning);
  if (options['dry-run']) return undefined;
  await executeMonitored(plan, { ...context, post }, request.announcement);
  return { isChanged: plan.changes.length > 0 };
}

async function assess({ desired, risks }: Intent, context: DriverContext) {
  const plan = await checkedPlan(desired, context);
  const ofSteps = plan.steps.flatMap((step) => step.risks ?? []);
  return { plan, risks: [...((await risks?.(plan)) ?? []), ...ofSteps] };
}

/** Those of Rollcall's images that the new balancers and built-in services need, and that the engine lacks. */
async function ownTransfers({ changes }: CheckedPlan, { engine }: Cluster): Promise<string[]> {
  const needed = changes.flatMap((each) => {
    const spec = each.kind !== 'other' && each.action === 'create' ? each.spec : undefined;
    if (spec?.hasBackupTools) return BACKUP_IMAGE;
    return spec && (spec.published || spec.isBuiltIn) && ownName(spec.image) ? spec.image : [];
  });
  const lines = await all([...new Set(needed)], async (image) =>
    (await engine.imageId(image)) ? [] : installText(image),
  );
  return lines.flat();
}
