/** The commands that put data at risk, and what must hold once they are resumed: invariants 13 to 17. */
import { addUpgradedImages, appWithData, CLUSTER, SITE } from './apps.ts';
import { DataServer, dataset, LIVE, SAVED } from './data-server.ts';
import { interruptionsOf } from './explorer.ts';
import type { Dataset } from './host-state.ts';
import { appContainers } from './invariants.ts';
import { respondent } from './memory-gateway.ts';
import { serviceOf } from './memory-nodes.ts';
import { oncePerState, requireWhole, suggestions } from './recovery.ts';

interface Scenario {
  start(): Promise<DataServer>;
  /** The command that is interrupted. */
  readonly line: string;
  /** What a user might run instead of resuming. These may fail, but must keep the invariants. */
  readonly detours?: readonly string[];
  resume(server: DataServer): Promise<void>;
}

const RESTORE = 'restore --yes';
const UNDO = 'restore --undo --yes';
const PREVIEW = dataset('preview data', `${CLUSTER}--pr-1`);
const REMOVE_PREVIEW = 'down --preview pr-1 --yes';

type Volume = Parameters<typeof appWithData>[0];

export const deployed = (volume: Volume = 'named') => DataServer.deployed(appWithData(volume));

async function beforeRestore(volume?: Volume): Promise<DataServer> {
  const server = await deployed(volume);
  server.host.datasets = [LIVE, SAVED];
  return server;
}

/** What a command leaves if it is killed as soon as a condition holds. */
export async function killedWhen(
  server: DataServer,
  line: string,
  isDue: (server: DataServer) => unknown,
): Promise<DataServer> {
  let killed: DataServer | undefined;
  const onCall = (name: string, after: number) => {
    if (killed || !isDue(server)) return;
    killed = server.fork();
    killed.strike({ kind: 'kill', after }, name);
  };
  await server.run({ line, onCall });
  if (!killed) throw server.error('the condition never held');
  return killed;
}

/** A restore was killed when its swap had copied one of the two uploads. */
export async function halfSwapped(): Promise<DataServer> {
  return await killedWhen(
    await beforeRestore(),
    RESTORE,
    ({ host }) => String(Object.values(host.volumes.get('data') ?? {})) === 'saved data',
  );
}

async function withPreview(): Promise<DataServer> {
  const server = await deployed();
  await server.succeed('deploy 3 --preview pr-1');
  server.write(PREVIEW);
  return server;
}

async function requireServing(server: DataServer, promise: string, data: Dataset): Promise<void> {
  if (!server.serves(data)) throw server.error(`${promise}, but the app does not run on that data`);
  const found = respondent(server.host, `http://${SITE}`);
  if (found !== CLUSTER) throw server.error(`${promise}, but a request reaches ${found}`);
  await requireWhole(server, promise);
  requireNone(server, /^rollcall\.(scratch|restore)\.|-scratch$|-swap$/);
  await server.fork().succeed('backup');
}

function requireNone(server: DataServer, pattern: RegExp): void {
  const { all, volumes, networks } = server.host;
  const left = [...all.map(({ name }) => name), ...volumes.keys(), ...networks.keys()].filter((name) =>
    pattern.test(name),
  );
  if (left.length > 0) throw server.error(`left behind: ${left.join(', ')}`);
}

function restoring(start: Scenario['start'], line: string, [from, to] = [LIVE, SAVED]): Scenario {
  return {
    start,
    line,
    detours: ['deploy'],
    async resume(server) {
      // Clients may have written to it.
      const served = [from, to].find((each) => server.serves(each));
      if (!served && !(await suggestions(server))?.includes('restore --resume'))
        throw server.error('13: the app is down, but ps does not suggest resuming the restore');
      await server.succeed('restore --resume');
      const data = served ?? (server.serves(to) ? to : from);
      await oncePerState(`resumed ${line} ${data === to}`, server, async () => {
        await requireServing(server, '13: a restore is completed or canceled', data);
        if (data === from) await server.succeed(line === UNDO ? UNDO : RESTORE);
        if (!server.serves(to)) throw server.error('13: a canceled restore cannot be repeated');
        await server.succeed(UNDO);
        if (!server.serves(from)) throw server.error('13: the replaced data is lost');
      });
    },
  };
}

function recovering(volume: Volume): Scenario {
  return {
    start: async () => (await deployed(volume)).replacement(),
    line: RESTORE,
    detours: ['deploy --yes', 'restart db'],
    async resume(server) {
      // After a recovery has finished, the same command is an ordinary restore.
      const hasClients = server.serves(SAVED) && (await suggestions(server)) !== undefined;
      if (hasClients) server.write(LIVE);
      await server.succeed(RESTORE);
      await requireServing(server, '14: a recovery can be repeated', hasClients ? LIVE : SAVED);
    },
  };
}

function previewing(start: Scenario['start'], line: string): Scenario {
  return {
    start,
    line,
    async resume(server) {
      await removePreview(server.fork());
      await server.succeed(line);
      const found = respondent(server.host, `http://pr-1.${SITE}`);
      if (found !== PREVIEW.cluster) throw server.error(`15: a request for the preview reaches ${found}`);
    },
  };
}

async function removePreview(server: DataServer): Promise<void> {
  await server.succeed(REMOVE_PREVIEW);
  requireNone(server, /pr-1/);
  if (!server.serves(LIVE)) throw server.error('15: production has lost its data');
}

export const SCENARIOS = {
  'a restore': restoring(beforeRestore, RESTORE),
  'a restore into an anonymous volume': restoring(() => beforeRestore('anonymous'), RESTORE),
  'the cleanup of a half-done swap': restoring(halfSwapped, 'restore --resume'),
  'the reversal of a restore': restoring(
    async () => {
      const server = await beforeRestore();
      await server.succeed(RESTORE);
      return server;
    },
    UNDO,
    [SAVED, LIVE],
  ),
  'a recovery': recovering('named'),
  'a recovery into an anonymous volume': recovering('anonymous'),
  'the first deploy of a preview': previewing(deployed, 'deploy 3 --preview pr-1'),
  'the next deploy of a preview': previewing(withPreview, 'deploy 4 --preview pr-1'),
  'the removal of a preview': { start: withPreview, line: REMOVE_PREVIEW, resume: removePreview },
  'a rehearsal': {
    async start() {
      const server = await deployed();
      server.host.networks.set('shared', {});
      for (const { id, networks } of appContainers(server.host))
        server.host.update(id, { networks: [...networks, 'shared'] });
      return server;
    },
    line: 'deploy 3 --rehearse',
    async resume(server) {
      if (JSON.stringify([...server.host.volumes]).includes('saved data'))
        throw server.error('17: a rehearsal has left data behind');
      await server.fork().succeed('rollback');
      await server.succeed('deploy 3 --rehearse');
      requireNone(server, /rehearsal/);
      await requireServing(server, '17: a rehearsal changes nothing', LIVE);
    },
  },
  'an upgrade': {
    async start() {
      const server = await deployed();
      addUpgradedImages(server.host);
      return server;
    },
    line: 'upgrade',
    async resume(server) {
      const services = appContainers(server.host).map(serviceOf);
      const { code } = await server.run({ line: 'upgrade' });
      if (code !== (services.includes('store') ? 'done' : 'NODE_DOWN'))
        throw server.error(`16: the repeated upgrade has ended with ${code}`);
      // Only the file can bring back a service whose containers were all pruned.
      if (!services.includes('store') || !services.includes('monitor')) {
        if (!(await suggestions(server)))
          throw server.error('16: a service is gone, but ps does not report it');
        await server.succeed('deploy');
      }
      await requireServing(server, '16: an upgrade can be repeated', LIVE);
      const { all, images } = server.host;
      const installedAt = images.get('rollcall/runtime').createdAt;
      const old = all.find(
        ({ desired, imageId }) =>
          desired && desired.role !== 'plain' && images.get(imageId).createdAt < installedAt,
      );
      if (old) throw server.error(`16: ${old.name} was not upgraded`);
    },
  },
} satisfies Record<string, Scenario>;

/** Interrupts a scenario's command at every `stride`th call, and resumes each distinct state. */
export async function explore({ start, line, detours = [], resume }: Scenario, stride: number) {
  const counts = { histories: 0, states: 0 };
  for await (const server of interruptionsOf(await start(), line, stride)) {
    counts.histories += 1;
    if (server.host.breach) throw server.error(server.host.breach);
    await oncePerState(`interrupted ${line}`, server, async () => {
      counts.states += 1;
      for (const detour of detours) await server.fork().run({ line: detour });
      await resume(server.fork());
    });
  }
  return counts;
}
