import { rename, rm } from 'node:fs/promises';
import { relative } from 'node:path';
import { measure } from './measures/measures.ts';
import { NEW_REPORT_DIRECTORY, REPORT_DIRECTORY, WORKSPACE } from './places.ts';
import { play } from './play.ts';
import { FIGURES_FILE, reportOn } from './report/report.ts';

const from = performance.now();
const log = (line: string) => {
  console.error(`${String(Math.round((performance.now() - from) / 1_000)).padStart(4)} s  ${line}`);
};

try {
  const notebook = await play(NEW_REPORT_DIRECTORY, log);
  await notebook.write(FIGURES_FILE, `${JSON.stringify(await measure(log), null, 2)}\n`);
  await notebook.write('README.md', await reportOn(NEW_REPORT_DIRECTORY));
  // Replace the previous report only once the new one is complete.
  await rm(REPORT_DIRECTORY, { recursive: true, force: true });
  await rename(NEW_REPORT_DIRECTORY, REPORT_DIRECTORY);
  console.log(`\nAll checks passed. Report: ${relative(WORKSPACE, REPORT_DIRECTORY)}/README.md`);
} catch (error) {
  console.error(error instanceof Error ? `\n${error.message}` : error);
  process.exitCode = 1;
}
