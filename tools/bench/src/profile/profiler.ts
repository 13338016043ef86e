import { AppProbe } from '@rollcall/churn';
import {
  Cluster,
  type ClusterNode,
  handlerOptions,
  Stage,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { drive } from '../change/drive.ts';
import { type CpuProfile, type Span, type Stack, stacksOf } from './cpu-profile.ts';
import type { Kind } from './tables.ts';
import { BEFORE } from './where.ts';

// Any user may write there, and the engine can copy from it.
const [DIRECTORY, FILE] = ['/tmp', 'bench.cpuprofile'];

/** Makes V8 write a profile when the process exits. Node 20 does not take these from `NODE_OPTIONS`. */
const PROFILER_FLAGS = [
  '--cpu-prof',
  `--cpu-prof-dir=${DIRECTORY}`,
  `--cpu-prof-name=${FILE}`,
  // This is half the default interval, in µs, because startup is short.
  '--cpu-prof-interval=500',
];

/** The profile of a process that has exited. */
async function readProfile(container: TestContainer): Promise<CpuProfile> {
  const text = await container.readFile(`${DIRECTORY}/${FILE}`);
  if (text === undefined) throw new Error('The process wrote no profile. Check whether it was killed.');
  return JSON.parse(text);
}

/** An expression for the offset from the profiler's monotonic clock to wall-clock time. */
const CLOCKS_APART_MS = 'Date.now() - Number(process.hrtime.bigint()) / 1e6';

/** Starts web nodes sequentially, and profiles each handler from its launch until it logs `started`. */
export async function profileStarts(count: number): Promise<Kind> {
  const cluster = await Cluster.open('bench-profile-start');
  try {
    const files = await handlerOptions(cluster.stage, PROFILER_FLAGS);
    const probe = await AppProbe.open(cluster);
    const stacks: Stack[] = [];
    for (let index = 0; index < count; index += 1) {
      const node = await cluster.web(`s${index}`, { files, healthCheck: 'never' });
      await probe.firstAnswer(node.container);
      const span = await startOf(node);
      await node.container.stop();
      const profile = await readProfile(node.container);
      stacks.push({ frames: [BEFORE], us: profile.startTime - span.from }, ...stacksOf(profile, [span]));
    }
    return { name: '', times: count, stacks };
  } finally {
    await cluster.close();
  }
}

/** Returns the span from s6 launching the handler until it logs `started`, on the profiler's clock. */
async function startOf(node: ClusterNode): Promise<Span> {
  const [from, to] = await until('the handler to log its start', async () => {
    const up = (await node.status())?.services.find(({ name }) => name === 'handler')?.since;
    const started = (await node.container.logsJson('handler')).find(({ msg }) => msg === 'started');
    return up !== undefined && started ? ([up, Date.parse(String(started['time']))] as const) : undefined;
  });
  // Read the offset in the container, because the engine may run on a different kernel than this process.
  const { stdout } = await node.container.exec(['node', '-p', CLOCKS_APART_MS]);
  const us = (timeOfDayMs: number) => (timeOfDayMs - Number(stdout)) * 1_000;
  return { from: us(from), to: us(to) };
}

/** Profiles the balancer's role during changes, each from the new view to HAProxy having applied it. */
export async function profileChanges(servers: number, rounds: number): Promise<Kind[]> {
  const stage = await Stage.open('bench-profile-change');
  try {
    const { report, container } = await drive(stage, { sizes: [servers], rounds, burst: 0 }, PROFILER_FLAGS);
    const profile = await readProfile(container);
    const changes = report.sizes.flatMap((size) => size.changes);
    return (['join', 'drain', 'leave'] as const).map((name) => {
      const spans = changes
        .filter(({ what }) => what === name)
        .map(({ fromUs, ms }) => ({ from: fromUs, to: fromUs + ms * 1_000 }));
      return { name, times: spans.length, stacks: stacksOf(profile, spans) };
    });
  } finally {
    await stage.close();
  }
}
