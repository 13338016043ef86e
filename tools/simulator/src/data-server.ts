/** A host whose app has data, backups and previews, and invariants 15 and 17. */
import { isDeepStrictEqual } from 'node:util';
import { CLUSTER_LABEL } from '@rollcall/deploy';
import { vi } from 'vitest';
import { type App, addGatewayImage, addImages, CLUSTER, PGDATA, SITE } from './apps.ts';
import type { Dataset } from './host-state.ts';
import { appContainers } from './invariants.ts';
import { MemoryFiles } from './memory-files.ts';
import { respondent } from './memory-gateway.ts';
import { serviceOf } from './memory-nodes.ts';
import { type Checkout, type EngineCall, type Outcome, Simulation, type Step } from './simulation.ts';
import { differences } from './whole-data.ts';

const KEYS = {
  bind: '127.0.0.1',
  http: 80,
  backup: {
    repository: 'rest:https://backups.invalid/shop',
    password: 'simulated',
    services: { db: 'postgres', store: 'volumes' },
  },
};

/** Each volume has two files, so that it can be half replaced. */
export function dataset(text: string, cluster = CLUSTER): Dataset {
  const filesIn = (directory: string) => ({ [`${directory}/a`]: text, [`${directory}/b`]: text });
  return { cluster, files: { store: filesIn('/data'), db: filesIn(PGDATA) } };
}

export const [SAVED, LIVE] = [dataset('saved data'), dataset('live data')];

export class DataServer extends Simulation {
  repository = KEYS.backup.repository;

  constructor(app: App, original?: DataServer) {
    super(app, original);
    if (!original) addGatewayImage(this.host, 1);
  }

  /** An app with the releases 1 and 2, which has `LIVE` in its volumes and `SAVED` in its latest snapshots. */
  static override async deployed(app: App): Promise<DataServer> {
    const server = new DataServer(app);
    for (const line of ['deploy 1', 'deploy 2']) await server.succeed(line);
    server.write(SAVED);
    await server.succeed('backup');
    server.write(LIVE);
    server.transcript = '';
    return server;
  }

  override fork(): DataServer {
    return new DataServer(this.app, this);
  }

  /** An empty server with access to the same repository. */
  replacement(): DataServer {
    const server = new DataServer(this.app);
    server.host.advanceTo(this.host.now);
    server.host.snapshots = this.host.snapshots;
    server.host.datasets = [SAVED];
    addImages(server.host, server.version);
    return server;
  }

  /** Has an app write its data. From then on, it must not run on any other. */
  write(data: Dataset): void {
    const { host } = this;
    for (const each of this.#running(data)) {
      for (const [path, text] of Object.entries(data.files[serviceOf(each) ?? ''] ?? {}))
        new MemoryFiles(host, each).write(path, text);
    }
    host.datasets = [...host.datasets.filter(({ cluster }) => cluster !== data.cluster), data];
  }

  /** Whether all services run, and have this data. */
  serves(data: Dataset): boolean {
    const services = this.#running(data).map(serviceOf);
    return (
      Object.keys(data.files).every((each) => services.includes(each)) &&
      differences(this.host, data).length === 0
    );
  }

  /** The date is part of the names of kept volumes, and decides when a preview expires. */
  override async together(steps: readonly Step[]): Promise<Outcome[]> {
    vi.setSystemTime(this.host.now);
    return await super.together(steps).finally(() => vi.useRealTimers());
  }

  protected override checkOut(typed: string): Checkout {
    const { line, file } = super.checkOut(typed);
    // With fixed names, Compose alone would give a preview the volumes of production.
    const volumes = { data: { name: 'data' }, rows: { name: 'rows' } };
    return {
      line,
      file: {
        ...file,
        'x-rollcall': { ...KEYS, backup: { ...KEYS.backup, repository: this.repository } },
        volumes,
      },
    };
  }

  protected override judge(call: EngineCall): string | undefined {
    if (call.line.includes('--rehearse')) return this.#harmOfRehearsal(call);
    return (call.line.includes('--preview') && this.#harm(call)) || super.judge(call);
  }

  #harmOfRehearsal({ before, holds }: EngineCall): string | undefined {
    const { host } = this;
    const production = appContainers(before).filter(({ desired }) => !desired?.oneOff);
    const volumes = production.flatMap(({ mounts }) => mounts.map(({ source }) => source));
    // The backup that precedes the copy is production's own.
    const oneOffs = host.all.filter(
      ({ desired }) => desired?.oneOff && desired.oneOff.command[1] !== 'backup',
    );
    const copies = oneOffs.filter(({ desired }) => desired?.spec.service);
    if (
      production.some((each) => host.find(each.id) !== each) ||
      volumes.some((name) => !isDeepStrictEqual(host.volumes.get(name), before.volumes.get(name)))
    )
      return '17: a rehearsal has changed production';
    if (
      oneOffs.some(({ mounts }) =>
        mounts.some(({ source, isWritable }) => isWritable && volumes.includes(source)),
      )
    )
      return "17: a rehearsal can write to production's data";
    if (
      copies.some(
        ({ networks, files }) =>
          networks.some((name) => !name.includes('rehearsal')) ||
          Object.values(files).join().includes(this.repository),
      )
    )
      return '17: the copy can reach production or its backups';
    return copies.some(({ state }) => state === 'running') && holds(CLUSTER)
      ? '17: a rehearsal would block a rollback'
      : undefined;
  }

  #harm({ before, changesApp }: EngineCall): string | undefined {
    const { host } = this;
    const volumes = appContainers(before).flatMap(({ mounts }) => mounts.map(({ source }) => source));
    const others = host.all.filter(({ labels }) => labels[CLUSTER_LABEL] !== CLUSTER);
    if (others.some(({ mounts }) => mounts.some(({ source }) => volumes.includes(source))))
      return "15: a preview mounts production's data";
    if (changesApp || volumes.some((name) => host.volumes.get(name) !== before.volumes.get(name)))
      return '15: a preview has changed production';
    if (
      others.some(({ files }) => Object.values(files).some((text) => text.includes(KEYS.backup.repository)))
    )
      return "15: a preview has access to production's backups";
    return respondent(host, `http://${SITE}`) === CLUSTER ? undefined : '15: production is unreachable';
  }

  #running({ cluster }: Dataset) {
    return this.host.all.filter(
      ({ state, labels }) => state === 'running' && labels[CLUSTER_LABEL] === cluster,
    );
  }
}
