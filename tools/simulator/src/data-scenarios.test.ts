/** A sample of tests/data-histories.test.ts, and the histories in which that has found a bug. */
import { expect, it } from 'vitest';
import { deployed, explore, halfSwapped, killedWhen, SCENARIOS } from './data-scenarios.ts';
import { LIVE, SAVED } from './data-server.ts';
import { storedRelease } from './invariants.ts';

it.each(Object.entries(SCENARIOS))('keeps the data whole if %s is interrupted', async (_, scenario) => {
  expect((await explore(scenario, 29)).states).toBeGreaterThan(1);
});

it.each(['deploy', 'restart', 'rollback', 'upgrade'])(
  '`%s` first reverts a half-done swap, even after a prune',
  async (line) => {
    const server = await halfSwapped();
    server.pruneContainers();
    await server.succeed(line);
    expect(server.serves(LIVE), server.transcript).toBe(true);
  },
);

it('continues a half-done swap after a reboot', async () => {
  const server = await halfSwapped();
  server.host.reboot();
  server.wait(60);
  await server.succeed('restore --resume');
  expect(server.serves(SAVED), server.transcript).toBe(true);
});

it.each([
  ['half-replaced', 'shop-store2', 'nothing at /data/b'],
  ['empty', 'shop-db1', 'nothing at /var/lib/postgresql/data/a'],
])('notices a container that starts on %s data', async (_, name, finding) => {
  const { host } = await halfSwapped();
  host.volumes.set('rows', {});
  host.start(name);
  expect(host.breach).toContain(`${name} finds ${finding}`);
});

it('keeps new writes if a recovery is repeated after it has stored its release', async () => {
  const { start, line, resume } = SCENARIOS['a recovery'];
  await resume(await killedWhen(await start(), line, ({ host }) => storedRelease(host)));
});

it('removes all volumes of a preview whose containers were pruned', async () => {
  const { start, line, resume } = SCENARIOS['the first deploy of a preview'];
  const server = await killedWhen(await start(), line, ({ host }) =>
    host.volumes.has('rollcall.ports.shop--pr-1'),
  );
  server.pruneContainers();
  await resume(server);
});

it('reports a service that was pruned during an interrupted upgrade', async () => {
  const { start, line, resume } = SCENARIOS['an upgrade'];
  const server = await killedWhen(await start(), line, (each) => !each.serves(LIVE));
  server.pruneContainers();
  await resume(server);
});

it.each([
  ['rest:https://old.invalid/shop', true],
  ['rest:https://new:login@backups.invalid/shop/', false],
])('marks a move of the backups to %s: %s', async (repository, isMarked) => {
  const server = await deployed();
  server.repository = repository;
  await server.succeed('deploy 2 --dry-run');
  expect(server.transcript.includes('! the backups go to another repository')).toBe(isMarked);
});
