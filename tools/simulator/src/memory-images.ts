/** Docker's classic image store. */
import { createHash } from 'node:crypto';
import { CliError, type ImageConfig, type ListedImage, type Recipe, withTag } from '@rollcall/deploy';

export interface MemoryImage {
  readonly id: string;
  readonly config: ImageConfig;
  /** The instructions that built it, newest first. */
  readonly steps: readonly string[];
  readonly createdAt: Date;
}

export const INIT = '/opt/rollcall/init';

export class MemoryImages {
  readonly byId: Map<string, MemoryImage>;
  /** Maps `name:tag` to an ID. */
  readonly tags: Map<string, string>;
  readonly #isUsed: (id: string) => boolean;

  /** @param isUsed whether an image has a container in any state */
  constructor(isUsed: (id: string) => boolean, original?: MemoryImages) {
    this.#isUsed = isUsed;
    this.byId = new Map(original?.byId);
    this.tags = new Map(original?.tags);
  }

  find(reference: string): MemoryImage | undefined {
    return this.byId.get(reference) ?? this.byId.get(this.tags.get(withTag(reference)) ?? '');
  }

  get(reference: string): MemoryImage {
    const image = this.find(reference);
    if (image) return image;
    throw new CliError('ENGINE_FAILED', `there is no image ${reference}`);
  }

  namesOf(id: string): string[] {
    return [...this.tags.keys()].filter((name) => this.tags.get(name) === id).sort();
  }

  list(): ListedImage[] {
    return [...this.byId.values()].map(({ id, config, createdAt }) => ({
      id,
      createdAt,
      names: this.namesOf(id),
      labels: config.Labels ?? {},
    }));
  }

  /** Builds or pulls an image. Equal configurations give the same ID. */
  add(name: string, config: ImageConfig, now: number, steps: readonly string[] = []): string {
    const id = `sha256:${createHash('sha256').update(JSON.stringify(config)).digest('hex')}`;
    if (!this.byId.has(id)) this.byId.set(id, { id, config, steps, createdAt: new Date(now) });
    this.tag(id, name);
    return id;
  }

  wrap(name: string, { finishedId, dockerfile }: Recipe, labels: ListedImage['labels'], now: number): string {
    const { config } = this.get(finishedId);
    const wrapped = { ...config, Entrypoint: [INIT], Cmd: [], Labels: { ...config.Labels, ...labels } };
    return this.add(name, wrapped, now, dockerfile.trim().split('\n').reverse());
  }

  tag(reference: string, name: string): void {
    this.tags.set(withTag(name), this.get(reference).id);
  }

  /** Removes a tag, and the image with its last one. @returns false if Docker reports a conflict */
  remove(reference: string): boolean {
    const { id } = this.find(reference) ?? {};
    if (id === undefined) return true;
    const names = this.namesOf(id);
    if (names.length > 1) return this.tags.delete(withTag(reference));
    if (this.#isUsed(id)) return false;
    for (const name of names) this.tags.delete(name);
    return this.byId.delete(id);
  }

  /** `docker image prune --all`. Even an image that is in use loses all its names but the last in the alphabet. */
  prune(): void {
    for (const reference of [...[...this.tags.keys()].sort(), ...this.byId.keys()]) this.remove(reference);
  }
}
