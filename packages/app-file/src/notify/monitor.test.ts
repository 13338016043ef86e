import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compileApp } from '../file/compile.ts';
import type { Files } from '../specs/content-or-file.ts';
import { monitorServices } from './monitor.ts';

async function compile(notify: unknown, services = {}, networks = {}) {
  const web = { image: 'web', 'x-rollcall': {} };
  const { partial: app, problems: found } = compileApp({
    name: 'shop',
    'x-rollcall': { notify },
    services: { web, ...services },
    networks,
  });
  const problems = [...found];
  const specs = app.services.map(({ spec }) => ({ ...spec, image: '' }));
  const project: Files = { directory: import.meta.dirname, reject: (more) => void problems.push(...more) };
  const [monitor] = await monitorServices(app, project, specs, Object.keys(services));
  return { problems, spec: monitor?.spec, config: monitor && JSON.parse([...monitor.files.values()].join()) };
}

const url = 'https://ntfy.example.com/secret';
const ca = '-----BEGIN CERTIFICATE-----';

it.each([
  [url, { webhook: { url, format: 'ntfy' }, resources: true }],
  [
    { URL: ` ${url}\r\n`, format: '', heartbeat: '' },
    { webhook: { url, format: 'ntfy' }, resources: true },
  ],
  [
    { url, format: 'Slack', interval: '30s', resources: false },
    { webhook: { url, format: 'slack' }, intervalMs: 30_000 },
  ],
  [{ heartbeat: url, ca: '' }, { heartbeat: url }],
  [
    { heartbeat: url, ca },
    { heartbeat: url, ca },
  ],
])('%j is stored only in the secret', async (notify, expected) => {
  const { spec, config } = await compile(notify);
  expect(config).toEqual({ app: 'shop', ...expected });
  expect(JSON.stringify(spec)).not.toContain('example.com');
});

it.each([undefined, '', { url: ' ' }])('%j needs no monitor', async (notify) => {
  expect(await compile(notify)).toEqual({ problems: [] });
});

it.each([
  ['url', 'ntfy.example.com/secret', 'https://'],
  ['url', 'https://ann:1#secret@example.com/', 'percent-encoded'],
  ['url', [url], 'must be one'],
  ['heartbeat', 'http://127.1:3001/secret', 'host.docker.internal'],
  ['format', 'teams', 'json, slack, discord, ntfy'],
  ['interval', '10', 'from 1s to 1m'],
  ['ca', 'absent.pem', 'a PEM certificate, or the path'],
  ['hearbeat', url, 'did you mean'],
])('%s: %j is rejected without being quoted', async (key, value, advice) => {
  const { problems } = await compile({ url, [key]: value });
  expect(problems).toEqual([
    { path: ['x-rollcall', 'notify', key], reason: expect.stringContaining(advice) },
  ]);
  expect(JSON.stringify(problems)).not.toContain('secret');
});

it('any URL is either rejected or usable', async () => {
  await fc.assert(
    fc.asyncProperty(fc.string(), async (rest) => {
      const { problems, config } = await compile(`https://${rest}`);
      expect(problems.length === 1 || URL.canParse(config.webhook.url)).toBe(true);
    }),
  );
});

it("the monitor joins a database's network without its names, and leaves a service its own name", async () => {
  const db = { image: 'postgres', networks: { back: { aliases: ['sql'] } } };
  const { spec } = await compile(url, { db, monitor: db }, { back: { internal: true } });
  expect(spec?.service).toBe('rollcall-monitor');
  expect(spec?.extras?.networks).toEqual([
    { network: 'shop' },
    { network: 'shop_back', definition: expect.objectContaining({ isInternal: true }) },
  ]);
});
