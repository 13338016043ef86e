import { deployer, locateCluster, locatePreview, Project, withPreview } from '@rollcall/app-file';
import {
  asRelease,
  CliError,
  counted,
  DEFAULT_SERVICE,
  type Engine,
  type FoundContainer,
  findTemplate,
  groupBySlot,
  History,
  isLive,
  msg,
  nodeRisks,
  requireBalancer,
  requireCluster,
  serviceNodes,
  suggest,
  type Workload,
} from '@rollcall/deploy';
import { nodeImage, warnIfUpgradeDue } from '@rollcall/drivers';
import { parseRoute } from '@rollcall/membership';
import { withBackupNodes } from '../desired/backup-nodes.ts';
import {
  batchSize,
  clusterOptions,
  dryRun,
  image,
  installDocker,
  renewAnonVolumes,
  rolloutOptions,
  serviceName,
  startEmpty,
  yes,
} from '../options/common-options.ts';
import { flag, group, list, single, type ValuesOf } from '../options/options.ts';
import { change } from './change.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { guardAt } from './confirm.ts';
import { deployComposed } from './deploy-compose.ts';
import { deployFile } from './deploy-file.ts';
import { openClusterAt } from './open-cluster.ts';

const options = {
  image: image({
    description: 'Image to deploy instead of the Compose file; with --compose, a service to deploy',
  }),
  services: list(
    single({
      description: 'With --compose, more services to deploy',
      allowed: 'a service name',
      read: (text) => (/^[\w.-]+$/.test(text) ? text : undefined),
    }),
  ),
  ...group('Rollout options', {
    ...rolloutOptions,
    'at-a-time': batchSize({ defaultText: 'all, or as in `rollcall up` with an IMAGE; 1 with stop-first' }),
    'renew-anon-volumes': renewAnonVolumes,
  }),
  rebuild: flag({
    description: "Build the file's images without a cache, even if their inputs are unchanged",
  }),
  'skip-backup': flag({
    description: 'Neither take a backup during this deploy, nor wait for a running one',
  }),
  rehearse: flag({
    description: "Try the deploy on a private copy of the app's data, instead of deploying",
  }),
  json: flag({ description: 'With --rehearse, print the report as JSON' }),
  'skip-rehearsal': flag({ description: 'Deploy without the rehearsal that x-rollcall.rehearse requires' }),
  'take-host': list(
    single({
      description: 'Move a host name to this app from another one on the server',
      placeholder: 'HOST',
      allowed: 'a host name without a path, *.HOST, or /',
      read: (text) => /^(?:\/|[^/:@]+)$/.exec(parseRoute(text) ?? '')?.[0],
    }),
  ),
  'start-empty': startEmpty,
  'install-docker': installDocker,
  'dry-run': dryRun,
  yes,
  compose: flag({ description: 'Deploy to a project that `docker compose up` has started' }),
  service: serviceName({ description: 'Service to deploy IMAGE to', defaultText: DEFAULT_SERVICE }),
  ...clusterOptions,
};

export const deploy = defineCommand({
  usage: 'deploy [image] [services..]',
  summary: 'Deploy the app in compose.yaml, or an image, with zero downtime',
  details: [
    'Without an IMAGE, the command reads the Compose file, builds what has changed, prints a plan, ships the images to ' +
      'the host in x-rollcall, runs before-deploy, and changes the services in depends_on order. If a service ' +
      'fails, all of them are rolled back.',
    'The plan marks destructive or surprising steps with "!", and you confirm them on a terminal. A script gets a ' +
      'warning instead, or fails without --yes if the app has `protect: true`.',
    'New nodes start first, under new names. Once they have stayed healthy for --watch seconds, the old nodes' +
      ' are drained, and removed after the new ones have served alone for the same time. A node with an exclusive ' +
      'writable volume stops before its successor starts, and the balancers hold its requests in the meantime.',
    'The deploy is rolled back if a new node crashes, does not become ready, or fails significantly more ' +
      'requests than the old nodes.',
    'With --preview, the file runs as a separate app, with empty volumes and the variables in .env.preview or `preview.env-file`. Each deploy ' +
      "of the file removes the app's expired previews.",
    'With --compose, Compose keeps managing the containers. The command replaces those that differ from the file, for the given ' +
      'services or for all services with an app. Jobs under depends_on run first. The number of containers ' +
      'stays the same.',
  ],
  options,
  examples: [
    ['Deploy compose.yaml', 'rollcall deploy'],
    ['Show what would change on staging', 'rollcall deploy -f compose.yaml -f staging.yaml --dry-run'],
    ["Test the migrations on a copy of production's data", 'rollcall deploy --rehearse'],
    ['Deploy a pull request at its own host name', 'rollcall deploy --preview pr-42'],
    ['Deploy an image', 'rollcall deploy my-app:2'],
    ['Replace three nodes at a time', 'rollcall deploy my-app:2 --at-a-time 3'],
    ['Deploy another service', 'rollcall deploy my-shop:2 --service shop'],
    ['Deploy one service of a project that Compose manages', 'rollcall deploy --compose shop'],
  ],
  locks: true,
  async run(values, host) {
    rejectConflictingOptions(values);
    const { image: imageName, services = [], compose, order } = values;
    if (compose) return await deployComposed([imageName ?? [], services].flat(), values, host);
    const { service = DEFAULT_SERVICE, 'at-a-time': atATime } = values;
    if (imageName === undefined) return await deployProject(values, host);
    const location = await locateCluster(values, host);
    const driver = await openClusterAt(location, host);
    const found = await driver.read();
    await rejectServiceAsImage(imageName, service, location.services, found.engine);
    await requireCluster(found);
    requireBalancer(found);
    const { spec } = findTemplate(found, service);
    const { engine, containers } = found;
    const count = activeSlots(serviceNodes(containers, service));
    const workload: Workload = {
      service,
      role: 'backend',
      count,
      spec: { ...spec, image: imageName },
      imageId: await nodeImage(engine, { ...spec, image: imageName }, host),
      dependsOn: [],
      strategy: { order, atATime },
    };
    const state = { cluster: found, history: await History.read(found) };
    const release = await asRelease({ workloads: [workload] }, state, { author: deployer() }, host.progress);
    const desired = { ...(await withBackupNodes(release, found, host)), skipsBackups: values['skip-backup'] };
    const guard = guardAt(location, state.history, () => nodeRisks([workload], found, values));
    const outcome = await change({ driver, cluster: found, desired, ...guard }, values, host);
    if (!outcome) return;
    const nodes = counted(count, `${service} node`);
    const verb = `${outcome.isChanged ? 'now' : 'already'} run${count === 1 ? 's' : ''}`;
    host.stdout.write(`${nodes} ${verb} ${imageName}\n`);
    await warnIfUpgradeDue(await driver.read(), host);
  },
});

async function deployProject(values: ValuesOf<typeof options>, host: CommandHost): Promise<void> {
  const project = await requireProject(values, host);
  if (values.preview === undefined) return await deployFile(project, values, host);
  const { preview: id } = await locatePreview(project, values.preview, values);
  await withPreview(project, id, (preview) =>
    deployFile(preview.project, { ...values, cluster: id.cluster }, host, preview),
  );
}

/** @throws CliError `USAGE` if there is no app file */
async function requireProject(
  { service, ...selection }: ValuesOf<typeof options>,
  host: CommandHost,
): Promise<Project> {
  const project = service === undefined ? await Project.find(selection, host) : undefined;
  if (project) return project;
  throw new CliError('USAGE', 'IMAGE is missing', {
    advice:
      service === undefined
        ? msg`To deploy without an image, you need a Compose file with x-rollcall. Create one with ${suggest('init')}.`
        : 'To deploy the Compose file, omit --service. Only the services that changed are replaced.',
  });
}

/**
 * `docker compose up web` takes a service. Here, the same word would deploy an unrelated image.
 *
 * @throws CliError `USAGE` for the name of a service, unless it is the target and the engine has an image with that name
 */
async function rejectServiceAsImage(
  name: string,
  target: string,
  services: readonly string[],
  engine: Engine,
): Promise<void> {
  if (!services.includes(name)) return;
  if (name === target && (await engine.imageId(name)) !== undefined) return;
  throw new CliError('USAGE', `"${name}" is a service in the Compose file, but \`deploy\` expects an image`, {
    advice: [
      msg`Run ${suggest('deploy')}, which replaces only the services that changed.`,
      `To deploy an image with that name to ${target}, add its tag, as in ${name}:latest.`,
    ],
  });
}

/** Counts a service's nodes, excluding those that the user has stopped. */
function activeSlots(nodes: readonly FoundContainer[]): number {
  // After an interrupted stop-first deploy, both containers of a slot may be stopped.
  return groupBySlot(nodes).filter(
    ({ first, more }) => more.length > 0 || isLive(first) || first.state === 'restarting',
  ).length;
}

/** @throws CliError `USAGE` for options that do not apply with, or without, --compose */
function rejectConflictingOptions(values: ValuesOf<typeof options>): void {
  const { compose, services = [], service, 'at-a-time': atATime } = values;
  const [extra] = services;
  if (values.rebuild && (compose || values.image !== undefined)) {
    throw new CliError(
      'USAGE',
      '--rebuild cannot be used with an IMAGE or --compose; build that image first',
    );
  }
  if (values['take-host'] && (compose || values.image !== undefined))
    throw new CliError(
      'USAGE',
      '--take-host cannot be used with an IMAGE or --compose, which keep the routes',
    );
  const conflict = (['dry-run', 'preview', 'skip-rehearsal', 'install-docker'] as const).find(
    (name) => values[name],
  );
  if (values.rehearse && conflict)
    throw new CliError('USAGE', `--rehearse cannot be combined with --${conflict}`);
  if (values.json && !values.rehearse) throw new CliError('USAGE', '--json needs --rehearse');
  const forFile = (['start-empty', 'install-docker', 'rehearse', 'skip-rehearsal'] as const).find(
    (name) => values[name],
  );
  if (forFile && (compose || values.image !== undefined))
    throw new CliError('USAGE', `--${forFile} cannot be used with an IMAGE or --compose`);
  if (compose && values.preview !== undefined)
    throw new CliError('USAGE', '--preview cannot be used with --compose; it needs a file with x-rollcall');
  if (compose && service !== undefined) {
    throw new CliError('USAGE', `--service cannot be used with --compose; write \`--compose ${service}\``);
  }
  if (compose && atATime !== undefined) {
    throw new CliError(
      'USAGE',
      '--at-a-time cannot be used with --compose, which replaces all nodes at once',
    );
  }
  if (!compose && extra !== undefined) {
    throw new CliError('USAGE', `\`deploy\` does not take "${extra}"; did you mean --service ${extra}?`);
  }
}
