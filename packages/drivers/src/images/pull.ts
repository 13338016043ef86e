import { CliError, type Engine, type Progress } from '@rollcall/deploy';
import type { ProgressEvent } from '@rollcall/docker';
import { timeLeft } from './time-left.ts';

/**
 * Pulls an image and reports the progress.
 *
 * @returns why the engine or the registry rejected the pull, as a sentence; undefined on success
 * @throws CliError `ENGINE_ABSENT`
 */
export async function tryPull(
  engine: Engine,
  reference: string,
  progress: Progress,
  platform?: string,
): Promise<string | undefined> {
  const download = new Download();
  const what = `the pull of ${reference}`;
  const report = (event: ProgressEvent) => {
    download.add(event);
    progress.waiting(
      what,
      download.text === undefined ? what : `${download.text} of ${reference}${download.left}`,
    );
  };
  progress.waiting(what);
  try {
    await engine.pullImage(reference, report, platform);
  } catch (error) {
    progress.end();
    if (error instanceof CliError && error.code === 'ENGINE_FAILED') return `${error.message}.`;
    throw error;
  }
  progress.note(`pulled ${reference}`);
  return undefined;
}

/** Adds up the layers of a pull. The total grows, because the engine reports a layer's size when it starts on it. */
class Download {
  readonly #startedAt = performance.now();
  readonly #layers = new Map<string, { current: number; total: number }>();

  add({ id = '', status, progressDetail }: ProgressEvent): void {
    const { current = 0, total = 0 } = progressDetail ?? {};
    const layer = this.#layers.get(id);
    if (status === 'Downloading' && total > 0) this.#layers.set(id, { current, total });
    else if (layer && status === 'Download complete') layer.current = layer.total;
  }

  /** `12/48 MB`; undefined until a download has started. */
  get text(): string | undefined {
    const [current, total] = [this.#bytes('current'), this.#bytes('total')].map((each) =>
      Math.ceil(each / 1e6),
    );
    return total ? `${current}/${total} MB` : undefined;
  }

  get left(): string {
    return timeLeft(this.#bytes('current') / this.#bytes('total'), performance.now() - this.#startedAt);
  }

  #bytes(key: 'current' | 'total'): number {
    return [...this.#layers.values()].reduce((sum, layer) => sum + layer[key], 0);
  }
}
