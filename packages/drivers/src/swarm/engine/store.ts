import { CLUSTER_LABEL, type CopyEntry } from '@rollcall/deploy';
import type { SwarmApi } from './api.ts';
import type { SecretReference } from './objects.ts';

interface Stored {
  readonly ID: string;
  readonly Spec: { readonly Name: string; readonly Data?: string };
}

export interface SecretMount extends Partial<Pick<CopyEntry, 'mode' | 'uid' | 'gid'>> {
  readonly key: string;
  readonly content: Buffer;
  readonly path: string;
}

/**
 * A cluster's keys, secrets and settings. Swarm never returns the content of a secret, which a deploy needs for its
 * comparison and for one-off containers. So each is also a config that no service mounts, and only managers can read.
 */
export class SwarmStore {
  readonly #api: SwarmApi;
  #configs: Promise<Stored[]> | undefined;

  constructor(api: SwarmApi) {
    this.#api = api;
  }

  async read(key: string): Promise<Buffer | undefined> {
    const name = this.#nameOf(key);
    this.#configs ??= this.#api.list<Stored>('configs');
    const found = (await this.#configs).find(({ Spec }) => Spec.Name === name);
    return found && Buffer.from(found.Spec.Data ?? '', 'base64');
  }

  /** Returns the stored value, which the first call creates. */
  async readOrCreate(key: string, create: () => Promise<string> | string): Promise<Buffer> {
    const stored = await this.read(key);
    if (stored) return stored;
    const content = Buffer.from(await create());
    await this.write(key, content);
    return content;
  }

  /** @param title names the value in errors */
  async write(key: string, content: Buffer, title = key): Promise<void> {
    const stored = await this.read(key);
    if (stored?.equals(content)) return;
    if (stored) await this.#api.call(`replace ${title}`, `DELETE /configs/${this.#nameOf(key)}`);
    await this.#create('configs', key, content, title);
    this.#configs = undefined;
  }

  /** Returns the reference that mounts a value as a Swarm secret. The value of its key must never change. */
  async mount({ key, content, path, mode = 0o444, uid = 0, gid = 0 }: SecretMount): Promise<SecretReference> {
    await this.write(key, content, path);
    await this.#create('secrets', key, content, path);
    const SecretName = this.#nameOf(key);
    const { ID } = await this.#api.call<Stored>(`inspect ${path}`, `GET /secrets/${SecretName}`);
    return { SecretID: ID, SecretName, File: { Name: path, UID: String(uid), GID: String(gid), Mode: mode } };
  }

  keyOf({ SecretName }: Pick<SecretReference, 'SecretName'>): string {
    return SecretName.slice(this.#nameOf('').length);
  }

  async removeAllExcept(keys: readonly string[]): Promise<void> {
    for (const kind of ['secrets', 'configs'] as const) {
      for (const { ID, Spec } of await this.#api.list<Stored>(kind)) {
        if (keys.includes(this.keyOf({ SecretName: Spec.Name }))) continue;
        await this.#api.call(`remove ${Spec.Name}`, `DELETE /${kind}/${ID}`, { ignored: [404] });
      }
    }
    this.#configs = undefined;
  }

  async #create(kind: string, key: string, content: Buffer, title: string): Promise<void> {
    const Labels = { [CLUSTER_LABEL]: this.#api.cluster };
    const body = { Name: this.#nameOf(key), Labels, Data: content.toString('base64') };
    await this.#api.call(`store ${title}`, `POST /${kind}/create`, { body, ignored: [409] });
  }

  #nameOf(key: string): string {
    return `${this.#api.cluster}.${key}`;
  }
}
