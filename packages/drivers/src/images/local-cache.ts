import { mkdir, readFile, unlink, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import * as v from 'valibot';

/** What this machine remembers between commands. It only saves time, so errors are ignored: a pipeline may have no home. */
export class LocalCache<Value> {
  readonly #name: string;
  readonly #schema: v.GenericSchema<unknown, Value>;

  constructor(name: string, schema: v.GenericSchema<unknown, Value>) {
    this.#name = name;
    this.#schema = schema;
  }

  async read(key: string): Promise<Value | undefined> {
    return await this.#attempt(key, async (path) =>
      v.parse(this.#schema, JSON.parse(await readFile(path, 'utf8'))),
    );
  }

  /** Reads and removes an entry. Of concurrent commands, only one gets it. */
  async take(key: string): Promise<Value | undefined> {
    const value = await this.read(key);
    return await this.#attempt(key, (path) => unlink(path).then(() => value));
  }

  async write(key: string, value: Value): Promise<void> {
    await this.#attempt(key, async (path) => {
      await mkdir(dirname(path), { recursive: true, mode: 0o700 });
      await writeFile(path, JSON.stringify(value));
    });
  }

  async #attempt<T>(key: string, use: (path: string) => Promise<T>): Promise<T | undefined> {
    try {
      const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache');
      return await use(join(cache, 'rollcall', this.#name, `${encodeURIComponent(key)}.json`));
    } catch {
      return undefined;
    }
  }
}
