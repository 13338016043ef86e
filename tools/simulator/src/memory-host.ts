/** The state of a Docker host. Its records are immutable, so a copy is cheap. */

import {
  CliError,
  containerEndpoints,
  containerLabels,
  containerName,
  type DesiredContainer,
  type Environment,
  isReadOnlyVolume,
  type Mount,
  oneOffLabels,
  restartPolicyOf,
  stopSeconds,
  variablesOf,
  volumeSource,
  volumeTarget,
} from '@rollcall/deploy';
import { portOptions } from '../../../packages/drivers/src/docker/balancer-ports.ts';
import type { Dataset, Files, HostState, MemoryContainer, SavedSnapshot } from './host-state.ts';
import { backupProgram } from './memory-backup.ts';
import { MemoryImages } from './memory-images.ts';
import { isSweeper, resultAtEnd, sharedWith } from './memory-rehearsal.ts';
import { wrongData } from './whole-data.ts';

export type { MemoryContainer };

const [KILLED, TERMINATED, POWER_CUT] = [137, 143, 255];
const ONE_OFF_MS = 100;

export class MemoryHost implements HostState {
  readonly containers: Map<string, MemoryContainer>;
  readonly volumes: Map<string, Files>;
  readonly volumeLabels: Map<string, Environment>;
  /** The labels of each network. */
  readonly networks: Map<string, Environment>;
  readonly images: MemoryImages;
  /** The backup repository, which is on another machine. The newest snapshot comes first. */
  snapshots: readonly SavedSnapshot[];
  /** What each program has printed, by the ID of its container. */
  outputs: Files;
  /** The app may only run on one of these, if there are any. */
  datasets: readonly Dataset[];
  /** The first violation of that rule. The host checks it, because it also acts between engine calls. */
  breach: string | undefined;
  /** In ms. */
  now: number;
  #serial: number;

  constructor(original?: MemoryHost) {
    this.containers = new Map(original?.containers);
    this.volumes = new Map(original?.volumes);
    this.volumeLabels = new Map(original?.volumeLabels);
    this.networks = new Map(original?.networks);
    this.images = new MemoryImages((id) => this.all.some(({ imageId }) => imageId === id), original?.images);
    this.snapshots = original?.snapshots ?? [];
    this.outputs = original?.outputs ?? {};
    this.datasets = original?.datasets ?? [];
    this.breach = original?.breach;
    this.now = original?.now ?? 0;
    this.#serial = original ? original.#serial : 0;
  }

  get all(): MemoryContainer[] {
    return [...this.containers.values()];
  }

  /** @param reference an ID or a name */
  find(reference: string): MemoryContainer | undefined {
    return this.containers.get(reference) ?? this.all.find(({ name }) => name === reference);
  }

  get(reference: string): MemoryContainer {
    const container = this.find(reference);
    if (container) return container;
    throw new CliError('ENGINE_FAILED', `there is no container ${reference}`, { cause: { statusCode: 404 } });
  }

  update(reference: string, changes: Partial<MemoryContainer>): void {
    const container = this.get(reference);
    this.containers.set(container.id, { ...container, ...changes });
  }

  advanceTo(now: number): void {
    this.now = now;
    for (const { id, exit, env, state, actions } of this.containers.values()) {
      if (actions) this.#act(id);
      if (exit && exit.at <= now) this.#exit(id, exit.code);
      // The app's startup begins when the service that it waits for runs.
      const isAwaited = (each: MemoryContainer) =>
        each.state === 'running' && !each.desired?.oneOff && each.desired?.spec.service === env['AWAITS'];
      if (env['AWAITS'] && state === 'running' && !this.all.some(isAwaited))
        this.update(id, { startedAt: now });
    }
  }

  reserve(name: string, labels: Environment, imageId = ''): string | undefined {
    if (this.find(name)) return undefined;
    const id = this.#newId();
    // Docker lists whole seconds.
    const createdAt = new Date(this.now - (this.now % 1000));
    const empty = { networks: [], published: [], mounts: [], env: {}, files: {}, policy: 'no', exitCode: 0 };
    this.containers.set(id, { id, name, labels, imageId, state: 'created', createdAt, ...empty });
    return id;
  }

  create(cluster: string, desired: DesiredContainer): string {
    const { node, spec, oneOff, imageId, inheritedVolumes } = desired;
    const env = { ...variablesOf(this.images.get(imageId).config), ...spec.env };
    const name = containerName(cluster, node);
    const labels = oneOff
      ? { ...spec.labels, ...oneOffLabels(cluster, oneOff) }
      : containerLabels(cluster, desired);
    const held = portOptions(cluster, desired, this.images.get(imageId).config, true);
    const id = this.reserve(name, { ...labels, ...held.labels }, imageId);
    if (id === undefined) throw new CliError('ENGINE_FAILED', `the name ${name} is taken`);
    const mounts = Object.entries({ ...spec.volumes, ...inheritedVolumes }).map(([path, volume]): Mount => {
      const source = volumeSource(volume) ?? this.#newId();
      this.writeVolume(source, {});
      return { type: 'volume', source, path, isWritable: !isReadOnlyVolume(volume) };
    });
    const lender = sharedWith({ desired }, 'VolumesFrom');
    if (lender) mounts.push(...this.get(lender).mounts);
    const policy = oneOff ? 'no' : restartPolicyOf(spec.extras, desired.finishing);
    const networks = containerEndpoints(desired, cluster)
      .slice(0, 1)
      .map(({ network }) => network);
    this.update(id, { desired, env, mounts, policy, networks });
    this.mountRuntimeVolumes(id, held.volumes);
    return id;
  }

  mountRuntimeVolumes(id: string, binds: readonly string[]): void {
    const runtimeVolumes = Object.fromEntries(
      binds.map((each) => [volumeTarget(each), volumeSource(each) ?? '']),
    );
    for (const name of Object.values(runtimeVolumes)) this.writeVolume(name, {});
    this.update(id, { runtimeVolumes });
  }

  start(id: string): void {
    const container = this.get(id);
    const { desired, env, policy, networks, port } = container;
    if (isActive(container)) return;
    if (!networks.every((name) => this.networks.has(name)))
      throw new CliError('ENGINE_FAILED', `a network of ${container.name} does not exist`);
    if (port && this.all.some(({ published }) => published[0]?.port === port.port))
      throw new CliError('PORT_TAKEN', `port ${port.port} is already allocated`);
    if (port) this.update(id, { published: [port] });
    const namespace = sharedWith(container, 'PidMode');
    if (namespace && !this.find(namespace)) throw new CliError('ENGINE_FAILED', 'its PID namespace is gone');
    if (resultAtEnd(container)) {
      this.update(id, { state: 'running', startedAt: this.now, awaitsInput: true });
      return;
    }
    if (isSweeper(container)) {
      this.update(id, { state: 'running', startedAt: this.now });
      this.#sweep();
      return;
    }
    let at = this.now;
    const actions = backupProgram(this, container)?.map((each) => {
      at += each.takesMs;
      return { ...each, at };
    });
    // A scratch database runs until it is stopped.
    const isBrief =
      desired?.oneOff && !actions && !desired.oneOff.standsIn && desired.oneOff.command[0] !== 'postgres';
    const runMs = isBrief ? ONE_OFF_MS : Number(env['RUN_SECONDS'] ?? 0) * 1000;
    const exit = runMs > 0 ? { at: this.now + runMs, code: 0 } : undefined;
    this.update(id, { state: 'running', exitCode: 0, wasStopped: false, startedAt: this.now, exit });
    if (actions) this.update(id, { actions });
    this.breach ??= wrongData(this);
    if (!exit && env['FLAW'] === 'crash')
      this.update(id, { state: policy === 'no' ? 'exited' : 'restarting', exitCode: 1 });
  }

  /** An app with JOB_SECONDS has always just begun a job. @returns when it is idle */
  drain(id: string): number {
    const { env, drainedAt = this.now + Number(env['JOB_SECONDS'] ?? 0) * 1000 } = this.get(id);
    this.update(id, { drainedAt });
    return drainedAt;
  }

  /** Begins a stop, which continues without the client. @returns the remaining time */
  stop(id: string): number {
    const container = this.find(id);
    if (!container || !isActive(container)) return 0;
    const { desired, env, state } = container;
    const idleAt = state === 'running' ? Math.max(this.now, this.drain(id)) : this.now;
    const deadline = this.now + (desired?.spec.extras?.stopSeconds ?? stopSeconds(env)) * 1000;
    const code = state === 'restarting' ? container.exitCode : desired?.role === 'plain' ? TERMINATED : 0;
    const exit = idleAt > deadline ? { at: deadline, code: KILLED } : { at: idleAt, code };
    this.update(id, { wasStopped: true, exit });
    this.advanceTo(this.now);
    return exit.at - this.now;
  }

  remove(reference: string): void {
    const container = this.find(reference);
    if (!container) return;
    const { id, desired, mounts, startedAt } = container;
    this.containers.delete(id);
    for (const each of this.all)
      if (isActive(each) && sharedWith(each, 'PidMode') === id) this.#exit(each.id, KILLED);
    this.#sweep();
    for (const name of Object.values(container.runtimeVolumes ?? {})) this.removeVolume(name);
    if (startedAt !== undefined && !desired?.oneOff) return;
    const given = { ...desired?.spec.volumes, ...desired?.inheritedVolumes };
    for (const { source, path } of mounts) if (!volumeSource(given[path] ?? path)) this.removeVolume(source);
  }

  closeStdin(id: string): void {
    const container = this.find(id);
    if (!container?.awaitsInput) return;
    this.outputs = { ...this.outputs, [id]: JSON.stringify({ result: resultAtEnd(container) }) };
    this.#exit(id, 0);
  }

  writeVolume(name: string, files: Files): void {
    this.volumes.set(name, { ...this.volumes.get(name), ...files });
  }

  removeVolume(name: string): boolean {
    if (this.all.some(({ mounts }) => mounts.some(({ source }) => source === name))) return false;
    if (this.all.some(({ runtimeVolumes = {} }) => Object.values(runtimeVolumes).includes(name)))
      return false;
    this.volumes.delete(name);
    this.volumeLabels.delete(name);
    return true;
  }

  /** `docker container prune` */
  pruneContainers(): void {
    for (const { id } of this.all.filter((each) => !isActive(each))) this.containers.delete(id);
  }

  /** Cuts the power, and boots again. */
  reboot(): void {
    const returning = this.all.filter(startsAtBoot);
    // Their anonymous volumes stay.
    for (const { id, desired } of this.all) if (desired?.oneOff?.attachment) this.containers.delete(id);
    for (const { id } of this.all.filter(isActive)) this.#exit(id, POWER_CUT);
    for (const { id } of returning) this.start(id);
  }

  #sweep(): void {
    for (const each of this.all.filter(isSweeper).filter(isActive)) {
      if (this.find(sharedWith(each, 'VolumesFrom') ?? '')) continue;
      for (const { source } of each.mounts) this.volumes.set(source, {});
      this.#exit(each.id, 0);
    }
  }

  #act(id: string): void {
    const [next, ...actions] = this.get(id).actions ?? [];
    if (!next || next.at > this.now) return;
    this.update(id, { actions });
    const output = next.run(this);
    this.breach ??= wrongData(this);
    if (output instanceof Object) {
      this.outputs = { ...this.outputs, [id]: JSON.stringify(output) };
      this.#exit(id, Number('error' in output));
    } else this.#act(id);
  }

  #exit(id: string, exitCode: number): void {
    const { actions, desired } = this.get(id);
    if (actions) this.update(id, { actions: [] });
    this.update(id, { state: 'exited', exitCode, exit: undefined, drainedAt: undefined, published: [] });
    if (desired?.oneOff?.attachment) this.remove(id);
  }

  #newId(): string {
    this.#serial += 1;
    return String(this.#serial).padEnd(64, 'a');
  }
}

/** A container that keeps crashing still opens its data at each attempt. */
export function isActive({ state }: MemoryContainer): boolean {
  return state === 'running' || state === 'restarting';
}

export function startsAtBoot(container: MemoryContainer): boolean {
  const { state, policy, wasStopped, exitCode } = container;
  if (state === 'created' || policy === 'no') return false;
  if (policy === 'unless-stopped') return !wasStopped;
  return policy === 'always' || isActive(container) || exitCode !== 0;
}
