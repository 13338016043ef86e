import { connectEngine } from '@rollcall/engine';
import { Stage } from '@rollcall/testkit';
import type { Browser } from 'playwright-core';
import { openBrowser } from './browser.ts';
import { LabCluster } from './cluster/lab-cluster.ts';
import { DELIVERABLES } from './deliverables.ts';
import { LabError } from './errors.ts';
import { filesIn, Notebook } from './notebook.ts';
import { WORKSPACE } from './places.ts';
import { TASKS } from './tasks/tasks.ts';

/**
 * Runs the tasks in order, each in a new cluster, and writes their deliverables.
 * @param directory the output directory, which is emptied first
 * @throws LabError, TestkitError if a check fails
 */
export async function play(directory: string, log: (line: string) => void): Promise<Notebook> {
  const notebook = await Notebook.open(directory, await tracesOfEngine());
  const stage = await Stage.open('lab-browser');
  let browser: Browser | undefined;
  try {
    browser = await openBrowser(stage, log);
    for (const [number, task] of TASKS.entries()) {
      log(`Task ${number}`);
      const lab = await LabCluster.open(`task-${number}`, { notebook, browser, log });
      await task(lab).finally(() => lab.close());
    }
  } finally {
    await browser?.close();
    await stage.close();
  }
  await expectDeliverables(directory);
  return notebook;
}

/** Returns the engine's host paths, which are redacted from the report. */
async function tracesOfEngine(): Promise<Record<string, string>> {
  const { docker } = await connectEngine({ workspace: WORKSPACE });
  const { DockerRootDir } = (await docker.info()) as { DockerRootDir?: string };
  return { ...(DockerRootDir && { [DockerRootDir]: '<data root>' }) };
}

async function expectDeliverables(directory: string): Promise<void> {
  const files = await filesIn(directory);
  const missing = DELIVERABLES.flat().filter(({ path }) => !files.get(path));
  if (missing.length === 0) return;
  throw new LabError(`Missing files: ${missing.map(({ path }) => path).join(', ')}`);
}
