import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { cpus, release, totalmem } from 'node:os';
import { join, resolve } from 'node:path';
import { plotSvg } from '@rollcall/churn';
import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '@rollcall/lab';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Attempts } from './attempts.ts';
import { page } from './page.ts';
import { parts } from './parts.ts';
import type { Findings, Part, Result } from './result.ts';

const names = parts.map(({ name }) => name);
const given = await yargs(hideBin(process.argv))
  .scriptName('bench')
  .usage(
    `$0 [part..]\n\nRuns the benchmarks and writes docs/benchmarks.md. Parts: ${names.join(', ')} [default: all].`,
  )
  .options({
    quick: {
      type: 'boolean',
      default: false,
      describe: 'Run a small smoke test and write the results to .rollcall/bench',
    },
    program: {
      type: 'string',
      coerce: (path: string) => resolve(path),
      describe:
        'Measure another rollcall.js in `deploys` and `link`, and write the results to .rollcall/bench',
    },
  })
  .strictOptions()
  .check(({ _: wanted }) => {
    const strange = wanted.map(String).filter((name) => !names.includes(name));
    if (strange.length > 0)
      throw new Error(`Unknown part ${strange.join(', ')}; choose from ${names.join(', ')}`);
    return true;
  })
  .version(false)
  .parse();
const wanted = given._.length > 0 ? given._.map(String) : names;
const chosen = parts.filter(({ name }) => wanted.includes(name));

const directory = join(WORKSPACE, given.quick || given.program ? '.rollcall/bench' : 'docs');
const results = join(directory, 'benchmarks');
await mkdir(results, { recursive: true });
const from = performance.now();
const log = (line: string) => {
  console.error(`${String(Math.round((performance.now() - from) / 1_000)).padStart(4)} s  ${line}`);
};
const attempts = new Attempts(log);
for (const part of chosen) {
  await attempts.measure(part.name, async () => {
    const findings = await part.run({
      quick: given.quick,
      program: given.program,
      log: (line) => log(`  ${line}`),
    });
    // Keep the previous results if this run produced none.
    if (findings.tables.some(({ rows }) => rows.length > 0)) await keep(part, findings);
    if (findings.missing?.length) throw new Error(`could not measure ${findings.missing.join('; ')}`);
  });
}
const file = join(directory, 'benchmarks.md');
await writeFile(file, page(await readResults(), parts));
console.log(`Written: ${file}`);
if (attempts.missing.length > 0) {
  console.error(`Failed or incomplete:\n  ${attempts.missing.join('\n  ')}`);
  process.exitCode = 1;
}

async function keep({ name }: Part, findings: Findings): Promise<void> {
  const command = `npm run bench -- ${name}${given.quick ? ' --quick' : ''}`;
  const machine = await describeMachine();
  const result: Result = { part: name, at: new Date().toISOString(), command, machine, ...findings };
  await writeFile(join(results, `${name}.json`), `${JSON.stringify(result, null, 2)}\n`);
  for (const plot of findings.plots) await writeFile(join(results, `${plot.name}.svg`), plotSvg(plot));
}

async function describeMachine(): Promise<Result['machine']> {
  const { docker } = await connectEngine({ workspace: WORKSPACE });
  const { Version } = await docker.version();
  const memoryGiB = Math.round(totalmem() / 2 ** 30);
  return { cores: cpus().length, memoryGiB, kernel: release(), node: process.versions.node, engine: Version };
}

/** Reads the latest results of all parts, in page order. */
async function readResults(): Promise<Result[]> {
  const there = await readdir(results);
  const files = names.map((name) => `${name}.json`).filter((name) => there.includes(name));
  return await Promise.all(
    files.map(async (name) => JSON.parse(await readFile(join(results, name), 'utf8'))),
  );
}
