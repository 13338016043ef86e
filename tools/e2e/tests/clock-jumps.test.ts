import { builtInTemplate } from '@rollcall/haproxy-handler';
import { type ClusterNode, handlerOptions, until } from '@rollcall/testkit';
import { expect, it } from 'vitest';
import { clusterOf, untilInService } from './cluster.ts';
import { expectLossless, loadWhile } from './load.ts';

const HOUR_MS = 3_600_000;
const SHIFT_FILE = '/opt/clock-shift';

/**
 * Shifts the time of day in a node's handler. Containers share the machine's clock, and HAProxy does not run under
 * libfaketime.
 */
const CLOCK = `
const { readFileSync } = require('node:fs');
const RealDate = Date;
const now = () => RealDate.now() + Number(readFileSync('${SHIFT_FILE}', 'utf8'));
globalThis.Date = class extends RealDate {
  constructor(...given) {
    super(...(given.length > 0 ? given : [now()]));
  }
  static now() {
    return now();
  }
};
const { timeOrigin } = performance;
Object.defineProperty(performance, 'timeOrigin', { value: timeOrigin + now() - RealDate.now() });
`;

const running = clusterOf('clock-jumps', async (cluster) => {
  const withClock = await handlerOptions(cluster.stage, ['--require=/opt/clock.cjs']);
  const movable = {
    files: { ...withClock, '/opt/clock.cjs': CLOCK, [SHIFT_FILE]: '0' },
  };
  const [ha, s1, s2] = await Promise.all([
    cluster.balancer('ha', movable),
    cluster.web('s1', movable),
    cluster.web('s2'),
  ]);
  await untilInService(ha, ['s1', 's2']);
  return { ha, s1, s2 };
});

/** @param shiftMs the difference to the true time */
async function setClock({ container }: ClusterNode, shiftMs: number): Promise<void> {
  // The handler reads the file at any moment, so it is replaced atomically.
  const next = `${SHIFT_FILE}.next`;
  await container.writeFiles({ [next]: String(shiftMs) });
  expect(await container.exec(['mv', next, SHIFT_FILE], { user: '0' })).toMatchObject({ exitCode: 0 });
}

/** When the handler wrote its last line, by its own clock. */
async function lastLineAt({ container }: ClusterNode): Promise<number> {
  const { time } = (await container.logsJson('handler')).at(-1) ?? {};
  return Date.parse(String(time));
}

it.each([
  ['forwards', 24 * HOUR_MS],
  ['back to before their start', -24 * HOUR_MS],
])(
  'a balancer and a node whose clocks jump %s lose no request while nodes join and leave',
  async (_, shiftMs) => {
    const { cluster, ha, s1 } = running();
    const name = shiftMs > 0 ? 's3' : 's4';
    const records = await loadWhile([ha], async () => {
      for (const node of [ha, s1]) await setClock(node, shiftMs);
      const other = await cluster.web(name);
      await untilInService(ha, ['s1', 's2', name]);
      // Its last line is about the node that joined.
      await until('a line with the shifted time', () => lastLineAt(ha), {
        accept: (at) => Math.abs(at - Date.now() - shiftMs) < HOUR_MS,
      });
      expect(await other.container.stop()).toBe(0);
      await untilInService(ha, ['s1', 's2']);
    });
    expectLossless(records);
  },
);

it('a balancer whose clock is set back after a reload still loads the next template', async () => {
  const { ha } = running();
  const change = async (mark: string) => {
    const before = await ha.reloads();
    await ha.writeTemplate(`${builtInTemplate.text}# ${mark}\n`);
    await until(`"${mark}" in haproxy.cfg`, async () => (await ha.config()).includes(`# ${mark}`));
    await until(`the reload for "${mark}"`, async () => (await ha.reloads()) > before);
  };
  await setClock(ha, 24 * HOUR_MS);
  await change('before the jump');
  await setClock(ha, -24 * HOUR_MS);
  await change('after the jump');
  await untilInService(ha, ['s1', 's2']);
});

it('a node whose clock is set back is drained before it stops', async () => {
  const { ha, s1 } = running();
  await setClock(s1, -24 * HOUR_MS);
  const records = await loadWhile([ha], async () => {
    expect(await s1.container.stop()).toBe(0);
    await untilInService(ha, ['s2']);
  });
  expectLossless(records);
  const lines = await s1.container.logsJson('handler');
  expect(lines.map(({ msg }) => msg)).toContain('no more requests are in flight');
});
