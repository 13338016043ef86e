/** Replaces containers of Docker Compose without a gap, with the compose file as the only truth. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '../cluster/cluster.ts';
import { type FoundContainer, isLive } from '../cluster/container.ts';
import { type Work, workOn } from '../cluster/work.ts';
import { CliError } from '../errors.ts';
import type { Host } from '../host.ts';
import { readerWithNodesByHand } from '../overview/started-by-hand.ts';
import { replace } from '../reconcile/replace.ts';
import { withEqualImage } from '../retention/equal-images.ts';
import { counted } from '../terminal/text.ts';
import { Additions } from './additions.ts';
import { parseProject } from './definition.ts';
import { composeOriginOf } from './origin.ts';
import { planService, type ServicePlan } from './plan.ts';
import { Compose } from './program.ts';
import { chooseServices, runningNodes, withSharedBalancers } from './services.ts';

const POLL_MS = 200;
/** A node with an invalid configuration never reports. */
const REPORT_LIMIT_MS = 10_000;

export interface ComposeDeploy {
  /** None for all that have nodes with an app. */
  readonly services: readonly string[];
  /** None for the one that Compose finds. */
  readonly files: readonly string[];
  /** Undefined for the project that the compose file names. */
  readonly project: string | undefined;
  readonly limits: Parameters<typeof workOn>[2];
}

/**
 * Starts as many new containers beside the old ones, and removes these when the new ones have served without a fault.
 *
 * @returns the result, a line for each service
 * @throws CliError `COMPOSE_ABSENT`, `COMPOSE_FAILED`, `COMPOSE_UNFIT`, `IMAGE_UNFIT`; the fault of the new containers,
 *   after they were removed again
 */
export async function deployComposed(options: ComposeDeploy, host: Host): Promise<string> {
  const compose = await Compose.find(options.files, host.signal);
  const config = ['config', '--format', 'json', ...options.services];
  const definition = parseProject(await compose.run(config, options.project));
  const name = options.project ?? definition.name;
  const readProject = readerWithNodesByHand({ name, engine: await host.connect(name) });
  const read = async () => withSharedBalancers(await readProject());
  const found = await untilReported(read, host.signal);
  const services = chooseServices(options.services, definition, found);
  const work: Work = { ...(await workOn(found, host, options.limits)), read, keyFile: undefined };
  const additions = await Additions.beside(services, compose, work);
  const plans = await start(services, additions, work);
  const changed = plans.filter(({ old }) => old.length > 0);
  if (changed.length > 0) await replaceOld(changed, additions, work);
  return plans.map(resultText).join('');
}

/** Nodes that have just started have yet to say whether they are balancers. */
async function untilReported(read: Work['read'], signal: AbortSignal): Promise<Cluster> {
  const deadline = performance.now() + REPORT_LIMIT_MS;
  for (;;) {
    const cluster = await read();
    const isSilent = (each: FoundContainer) =>
      isLive(each) && each.role === 'backend' && each.service === undefined;
    if (!cluster.containers.some(isSilent) || performance.now() >= deadline) return cluster;
    await sleep(POLL_MS, undefined, { signal });
  }
}

/** Starts the new containers of the services that have changed; none when that fails. */
async function start(
  services: readonly string[],
  additions: Additions,
  work: Work,
): Promise<readonly ServicePlan[]> {
  try {
    const plans = await planServices(services, additions, work);
    const missing = plans.filter((plan) => plan.missing > 0);
    if (missing.length > 0) {
      await additions.make(new Map(missing.map((plan) => [plan.service, plan.missing])), '--detach');
    }
    return plans;
  } catch (error) {
    if (error instanceof CliError) await additions.remove();
    throw error;
  }
}

/**
 * Compares the nodes with a container that Compose makes and does not start: only Compose knows what a definition comes
 * to, with its `env_file`s.
 */
async function planServices(
  services: readonly string[],
  additions: Additions,
  { engine, containers }: Work,
): Promise<ServicePlan[]> {
  await additions.make(new Map(services.map((service) => [service, 1])), '--no-start');
  const samples = await additions.list();
  const plans = samples.map(async ({ imageId, image = imageId, labels }) => {
    const { service = '', definition } = composeOriginOf(labels) ?? {};
    if (await engine.hasRuntime(imageId)) {
      const nodes = runningNodes(service, containers).map((each) => withEqualImage(each, imageId, engine));
      return planService(service, await Promise.all(nodes), { definition, imageId });
    }
    throw new CliError('IMAGE_UNFIT', `containers of ${image}, the image of ${service}, would never join`, {
      advice: 'Build it `FROM rollcall/webapp`, or copy rollcall/runtime into it: see docs/compose.md.',
    });
  });
  const all = await Promise.all(plans);
  await additions.remove(all.filter(({ missing }) => missing === 0).map(({ service }) => service));
  return all;
}

/** All at once: either every service has its new nodes, or all are as before. */
async function replaceOld(plans: readonly ServicePlan[], additions: Additions, work: Work): Promise<void> {
  const added = new Set((await additions.list()).map(({ id }) => id));
  const created = (await work.read()).containers.filter(({ id }) => added.has(id));
  for (const { name } of created) work.progress.done(name, 'started by Compose');
  const fitting = plans.flatMap((plan) => plan.fitting);
  const batch = {
    create: [],
    start: [...fitting, ...created],
    old: plans.flatMap((plan) => plan.old),
    why: 'its definition or image has changed',
  };
  await replace([fitting.length > 0 ? batch : { ...batch, isNew: true }], work);
}

function resultText({ service, fitting, old, missing }: ServicePlan): string {
  const nodes = counted(fitting.length + missing, 'node');
  const how = old.length > 0 ? 'replaced as the compose file says' : 'as the compose file says already';
  return `${service}: ${nodes}, ${how}\n`;
}
