import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compileApp } from '../file/compile.ts';
import { monitorServices } from './monitor.ts';

function compile(notify: unknown, services = {}, networks = {}) {
  const web = { image: 'web', 'x-rollcall': {} };
  const { partial: app, problems } = compileApp({
    name: 'shop',
    'x-rollcall': { notify },
    services: { web, ...services },
    networks,
  });
  const specs = app.services.map(({ spec }) => ({ ...spec, image: '' }));
  const [monitor] = monitorServices(app, specs, Object.keys(services));
  return { problems, spec: monitor?.spec, config: monitor && JSON.parse([...monitor.files.values()].join()) };
}

const url = 'https://ntfy.example.com/secret';

it.each([
  [url, { webhook: { url, format: 'ntfy' } }],
  [{ URL: ` ${url}\r\n`, format: '', heartbeat: '' }, { webhook: { url, format: 'ntfy' } }],
  [
    { url, format: 'Slack', interval: '30s' },
    { webhook: { url, format: 'slack' }, intervalMs: 30_000 },
  ],
  [{ heartbeat: url }, { heartbeat: url }],
])('%j is stored only in the secret', (notify, expected) => {
  const { spec, config } = compile(notify);
  expect(config).toEqual({ app: 'shop', ...expected });
  expect(JSON.stringify(spec)).not.toContain('example.com');
});

it.each([undefined, '', { url: ' ' }])('%j needs no monitor', (notify) => {
  expect(compile(notify)).toEqual({ problems: [] });
});

it.each([
  ['url', 'ntfy.example.com/secret', 'https://'],
  ['url', 'https://ann:1#secret@example.com/', 'percent-encoded'],
  ['url', [url], 'must be one'],
  ['heartbeat', 'http://127.1:3001/secret', 'host.docker.internal'],
  ['format', 'teams', 'json, slack, discord, ntfy'],
  ['interval', '10', 'from 1s to 1m'],
  ['hearbeat', url, 'did you mean'],
])('%s: %j is rejected without being quoted', (key, value, advice) => {
  const { problems } = compile({ [key]: value });
  expect(problems).toEqual([
    { path: ['x-rollcall', 'notify', key], reason: expect.stringContaining(advice) },
  ]);
  expect(JSON.stringify(problems)).not.toContain('secret');
});

it('any URL is either rejected or usable', () => {
  fc.assert(
    fc.property(fc.string(), (rest) => {
      const { problems, config } = compile(`https://${rest}`);
      expect(problems.length === 1 || URL.canParse(config.webhook.url)).toBe(true);
    }),
  );
});

it("the monitor joins a database's network without its names, and leaves a service its own name", () => {
  const db = { image: 'postgres', networks: { back: { aliases: ['sql'] } } };
  const { spec } = compile(url, { db, monitor: db }, { back: { internal: true } });
  expect(spec?.service).toBe('rollcall-monitor');
  expect(spec?.extras?.networks).toEqual([
    { network: 'shop' },
    { network: 'shop_back', definition: expect.objectContaining({ isInternal: true }) },
  ]);
});
