import { existsSync, readFileSync } from 'node:fs';
import { hasEnded, tryIp } from './killed-runs.ts';

const directory = '/sys/class/net/docker0';
const mark = 'rollcall-test-';

/** The default bridge of this machine's Docker. If there is none, a substitute exists until `close`. */
export class Docker0 {
  indexAtFirst: string | undefined;
  #isSubstitute = false;

  open(): void {
    // Reuse the substitute that a killed test run left behind.
    const alias = this.#read('ifalias') ?? '';
    const isLeft = alias.startsWith(mark) && hasEnded(alias.slice(mark.length));
    this.#isSubstitute = isLeft || this.index() === undefined;
    if (this.#isSubstitute) {
      if (!isLeft) tryIp('link', 'add', 'docker0', 'type', 'bridge');
      tryIp('link', 'set', 'docker0', 'alias', `${mark}${process.pid}`);
    }
    this.indexAtFirst = this.index();
  }

  /** The kernel never gives two interfaces the same index, even with the same name. */
  index(): string | undefined {
    return this.#read('ifindex');
  }

  close(): void {
    if (this.#isSubstitute) tryIp('link', 'delete', 'docker0');
  }

  #read(file: string): string | undefined {
    return existsSync(directory) ? readFileSync(`${directory}/${file}`, 'utf8').trim() : undefined;
  }
}
