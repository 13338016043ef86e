import { restartPolicyOf } from '../engine/restart-policy.ts';
import { type ContainerState, containerName, type DesiredContainer } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { CliError } from '../model/errors.ts';
import { containerLabels } from '../model/labels.ts';
import { isReadOnlyVolume, type Mount, volumeSource } from '../model/mounts.ts';
import { oneOffLabels } from '../model/one-off.ts';
import { clock } from './virtual-clock.ts';

export interface MemoryContainer extends EngineContainer {
  state: ContainerState;
  policy: string;
  exitCode: number;
  wasStopped: boolean;
  isDrained: boolean;
  startedAt: number;
  /** Undefined for a container that only reserves a name. */
  readonly desired: DesiredContainer | undefined;
  readonly files: Map<string, string>;
}

/** The exit code of a program that does not handle SIGTERM. */
const TERMINATED = 143;

/** The containers and volumes of a Docker host. An app whose environment has CRASH exits at once. */
export class MemoryHost {
  readonly containers = new Map<string, MemoryContainer>();
  /** The files in each named volume. */
  readonly volumes = new Map<string, Map<string, string>>();
  #serial = 0;

  create(cluster: string, desired: DesiredContainer): string {
    const { node, spec, oneOff, inheritedVolumes } = desired;
    const name = containerName(cluster, node);
    const id = this.reserve(name, oneOff ? oneOffLabels(cluster, oneOff) : containerLabels(cluster, desired));
    if (id === undefined) throw new CliError('ENGINE_FAILED', `the name ${name} is taken`);
    const mounts = Object.entries({ ...spec.volumes, ...inheritedVolumes }).map(([path, volume]): Mount => {
      const source = volumeSource(volume) ?? this.#newId();
      return { type: 'volume', source, path, isWritable: !isReadOnlyVolume(volume) };
    });
    const policy = oneOff ? 'no' : restartPolicyOf(spec.extras);
    this.containers.set(id, { ...this.get(id), desired, imageId: desired.imageId, mounts, policy });
    return id;
  }

  reserve(name: string, labels: Readonly<Record<string, string>>): string | undefined {
    if (this.all.some((each) => each.name === name)) return undefined;
    const id = this.#newId();
    this.containers.set(id, {
      id,
      name,
      labels,
      imageId: '',
      state: 'created',
      // Docker lists whole seconds.
      createdAt: new Date(clock.now - (clock.now % 1000)),
      networks: [],
      published: [],
      mounts: [],
      policy: 'no',
      exitCode: 0,
      wasStopped: false,
      isDrained: false,
      startedAt: 0,
      desired: undefined,
      files: new Map(),
    });
    return id;
  }

  get all(): MemoryContainer[] {
    return [...this.containers.values()];
  }

  get(id: string): MemoryContainer {
    const container = this.containers.get(id);
    if (container) return container;
    throw new CliError('ENGINE_FAILED', `there is no container ${id}`);
  }

  start(id: string): void {
    const container = this.get(id);
    if (isActive(container)) return;
    const { desired, policy } = container;
    const crashes = !desired?.oneOff && desired?.spec.env['CRASH'] !== undefined;
    const state = crashes || desired?.oneOff ? (policy === 'no' ? 'exited' : 'restarting') : 'running';
    Object.assign(container, {
      state,
      exitCode: Number(crashes),
      wasStopped: false,
      isDrained: false,
      startedAt: clock.now,
    });
  }

  stop(id: string): void {
    const container = this.containers.get(id);
    if (container && isActive(container))
      Object.assign(container, { state: 'exited', exitCode: TERMINATED, wasStopped: true });
  }

  /** Cuts the power, and boots again. */
  reboot(): void {
    const returning = this.all.filter(startsAtBoot);
    for (const each of this.all.filter(isActive)) Object.assign(each, { state: 'exited', exitCode: 255 });
    for (const { id } of returning) this.start(id);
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
