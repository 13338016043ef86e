import { setTimeout as pause } from 'node:timers/promises';
import { median } from '@rollcall/churn';
import { Stage } from '@rollcall/testkit';
import { PROGRAM } from '../cli/cli-cluster.ts';
import type { Part, PartOptions } from '../result.ts';
import { MIB } from '../usage.ts';
import type { Machine, Store } from './machine.ts';
import { type Cost, Site, TOOLS, type Tool } from './site.ts';

const LARGE_MB = 750;

/** The everyday path: what a deploy takes, and what an app costs its server. */
export const deploys: Part = {
  name: 'deploys',
  about:
    'A laptop deploys one Node.js container, which starts in 1 s, to a server over SSH without added latency. All machines ' +
    'are containers on the same cores, with their data in memory. The baseline is the least that a deploy with a registry ' +
    'does: build, push, pull through an SSH tunnel, run, await a response, and remove the old container. It has no proxy, ' +
    'no drain and no watch, whereas Rollcall watches for 10 s, or 5 s in a rollback. A change alters the last layer, and its ' +
    'figures are the medians of three alternating runs; the others are single runs. A client sends ten requests per second, ' +
    "none of which may fail. The server's CPU and memory include Docker.",
  run: async (options) => {
    const tables = [];
    for (const store of ['containerd', 'classic'] as const) {
      const stage = await Stage.open('bench-deploys');
      const rows = await measure(stage, store, options).finally(() => stage.close());
      tables.push({
        title: `Deploys with the ${store} image store`,
        columns: ['', 'baseline', 'Rollcall'],
        rows,
      });
    }
    return { tables, plots: [] };
  },
};

async function measure(stage: Stage, store: Store, { quick, log, program = PROGRAM }: PartOptions) {
  const site = await Site.open(stage, { store, program });
  const rows: string[][] = [];
  const row = (title: string, value: (tool: Tool) => number, digits = 1) => {
    rows.push([title, ...TOOLS.map((tool) => value(tool).toFixed(digits))]);
    log(`${store}: ${rows.at(-1)?.join(' | ')}`);
  };
  const medians = async (runs: number, command = (tool: Tool) => site.deploy(tool)) => {
    const costs: Record<Tool, Cost[]> = { baseline: [], rollcall: [] };
    for (let run = 0; run < (quick ? 1 : runs); run++)
      for (const tool of TOOLS) costs[tool].push(await command(tool));
    return (key: keyof Cost) => (tool: Tool) => median(costs[tool].map((each) => each[key]));
  };

  row('first deploy, s', (await medians(1))('exit'));
  const change = await medians(3);
  row('a change is live after, s', change('live'));
  row('the command exits after, s', change('exit'));
  row("the server's CPU for it, s", change('cpu'));
  row('disk per kept release, MB', (tool) => change('diskBytes')(tool) / 1e6);
  const rollback = await medians(1, (tool) => site.rollBack(tool));
  row('rollback: the bad release is out after, s', rollback('alone'));
  row("the server's CPU for it, s", rollback('cpu'));
  await site.enlarge(quick ? 30 : LARGE_MB);
  row(`a deploy with another ${LARGE_MB} MB, s`, (await medians(1))('exit'));
  const large = await medians(3);
  row('a change on top of that is live after, s', large('live'));
  row('the command exits after, s', large('exit'));

  for (const app of ['blog', 'wiki']) {
    await site.deploy('rollcall', app);
    await site.servers.baseline.shell('docker run --detach $(docker ps --latest --format {{.Image}})');
  }
  await site.laptop.engine.container.kill();
  const idleMs = quick ? 1_000 : 60_000;
  await pause(idleMs);
  const [baseline, rollcall] = await Promise.all([
    idleCost(site.servers.baseline, idleMs),
    idleCost(site.servers.rollcall, idleMs),
  ]);
  const idle = { baseline, rollcall };
  row('three idle apps: running containers', (tool) => idle[tool].containers, 0);
  row("the server's CPU, % of a core", (tool) => idle[tool].percent);
  row("the server's memory, MiB PSS", (tool) => idle[tool].mebibytes, 0);
  return rows;
}

async function idleCost(server: Machine, ms: number) {
  const { cpuMs } = await server.cpuDuring(() => pause(ms));
  const { length: containers } = await server.engine.client.listContainers();
  return { containers, percent: (100 * cpuMs) / ms, mebibytes: (await server.memoryBytes()) / MIB };
}
