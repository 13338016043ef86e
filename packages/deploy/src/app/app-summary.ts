/** One line about each app of a server. `rollcall apps --json` prints these. */
import { DEFAULT_ROUTE, INTERNAL_ROUTE, tcpPortOf } from '@rollcall/membership';
import type { Engine } from '../engine/engine.ts';
import { readHostTables } from '../execute/gateway/read.ts';
import { missingProblems } from '../features/outcome/down-services.ts';
import { clusterKind, type PreviewRecord, readPreviews } from '../features/previews/records.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL, clusterNames, specInLabels } from '../model/labels.ts';
import { byNumber } from '../model/names.ts';
import type { Driver } from '../plan/driver.ts';
import type { Overview } from '../state/overview/overview.ts';
import { History } from '../state/releases/history.ts';

/** Over SSH, each concurrent request is a process on the server. */
const APPS_AT_A_TIME = 4;

export interface AppSummary {
  readonly app: string;
  /** `/` stands for all hosts that no other app has. */
  readonly hosts: readonly string[];
  readonly release: number | null;
  readonly health: 'healthy' | 'degraded' | 'down' | 'unknown';
  /** Why the health is unknown. */
  readonly error?: string;
  /** That of its containers on this host. */
  readonly memoryBytes: number | null;
  /** The time is in ISO 8601, or null for never. */
  readonly preview: { readonly of: string; readonly name: string; readonly expiresAt: string | null } | null;
}

/** An app that cannot be read does not hide the others. */
export async function readAppSummaries(
  engine: Engine,
  open: (app: string) => Promise<Driver>,
): Promise<AppSummary[]> {
  const [all, previews] = await Promise.all([engine.containers(), readPreviews(engine)]);
  const listed = (await readHostTables({ engine, all })).flatMap(({ table }) => table.apps);
  // The port holders of a removed app may still serve the others.
  const running = clusterNames(all.filter(({ labels }) => specInLabels(labels)));
  const waiting = [...new Set([...running, ...previews.map(({ cluster }) => cluster)])].sort(byNumber);
  const read = async (app: string): Promise<AppSummary> => {
    const own = all.filter(({ labels }) => labels[CLUSTER_LABEL] === app);
    try {
      const [state, memoryBytes] = await Promise.all([
        open(app).then((driver) => readState(driver, previews)),
        memoryOf(own, engine),
      ]);
      // An app keeps the route of a host name that another has taken.
      const hosts = listed.find(({ name }) => name === app)?.hosts ?? state.hosts;
      return { app, ...state, hosts, memoryBytes };
    } catch (error) {
      if (!(error instanceof CliError) || error.code === 'ENGINE_ABSENT') throw error;
      return {
        app,
        hosts: [],
        release: null,
        health: 'unknown',
        error: error.message,
        preview: null,
        memoryBytes: null,
      };
    }
  };
  const summaries: AppSummary[] = [];
  while (waiting.length > 0)
    summaries.push(...(await Promise.all(waiting.splice(0, APPS_AT_A_TIME).map(read))));
  return summaries;
}

async function readState(driver: Driver, previews: readonly PreviewRecord[]) {
  const cluster = await driver.read();
  const [overview, history] = await Promise.all([driver.status(cluster), History.read(cluster)]);
  const routes = [
    ...cluster.containers.flatMap(({ spec }) => spec?.routes ?? []),
    ...overview.services.flatMap((service) => Object.values(service.routes).flatMap((each) => each ?? [])),
  ].filter((route) => route !== INTERNAL_ROUTE && tcpPortOf(route) === undefined);
  const record =
    clusterKind(cluster, previews) === 'preview' && previews.find((each) => each.cluster === cluster.name);
  return {
    hosts: [...new Set(routes.map((route) => route.split('/')[0] || DEFAULT_ROUTE))],
    release: history.current?.number ?? null,
    health: healthOf({
      ...overview,
      problems: [...overview.problems, ...(await missingProblems(cluster, history))],
    }),
    preview: record ? previewLine(record) : null,
  };
}

function previewLine({ app, name, expiresAt }: PreviewRecord): AppSummary['preview'] {
  return { of: app, name, expiresAt: expiresAt === null ? null : new Date(expiresAt).toISOString() };
}

function healthOf({ nodes, problems, refusedRoutes, machines = [] }: Overview): AppSummary['health'] {
  const running = nodes.filter(({ container }) => container?.state === 'running');
  const servers = nodes.flatMap(({ seenBy }) => Object.values(seenBy).flatMap((server) => server ?? []));
  const runs = (role: string) => running.some((each) => each.role === role);
  const hasNodes = nodes.some(({ role }) => role === 'backend');
  if (!runs('balancer') || (hasNodes && !runs('backend'))) return 'down';
  const faults = [...problems, ...refusedRoutes, ...machines.flatMap((each) => each.problems)];
  return faults.length > 0 || servers.some(({ up }) => !up) ? 'degraded' : 'healthy';
}

async function memoryOf(containers: readonly EngineContainer[], engine: Engine): Promise<number> {
  const sizes = await Promise.all(
    containers.map(({ id, state }) => (state === 'running' ? engine.memoryUsage(id) : 0)),
  );
  return sizes.reduce((sum, bytes) => sum + bytes, 0);
}
