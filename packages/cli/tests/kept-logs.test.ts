import { keepLogs, readCluster } from '@rollcall/deploy';
import { foundContainer, recordedProgress } from '@rollcall/deploy/testing';
import { connect } from '@rollcall/drivers';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { logsVolume, readKeptLogs } from '../../deploy/src/state/kept-logs.ts';
import { ClusterUnderTest, imageWith } from './cluster-under-test.ts';

const SERVER = `console.log('version', process.env.VERSION, '€');
if (process.env.VERSION === 'broken') process.exit(1);
require('node:http').createServer((_, response) => response.end()).listen(3000);`;

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
beforeAll(async () => {
  stage = await Stage.open('kept-logs');
  cluster = await ClusterUnderTest.open(stage);
  const write = `RUN echo ${Buffer.from(SERVER).toString('base64')} | base64 -d > /tmp/server.cjs`;
  const image = await imageWith(stage, 'logs', `${write}\nENV ROLLCALL_COMMAND="node /tmp/server.cjs"`);
  await cluster.up('--nodes', '1', '--image', image, '--env', 'VERSION=one');
  await cluster.up('--env', 'VERSION=two');
});
afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

it('shows the log of a replaced release', async () => {
  expect(await cluster.succeed('logs', '--app')).toBe('version one €\nversion two €\n');
  expect(await cluster.succeed('logs', '--app', '--current')).toBe('version two €\n');
  expect(await cluster.succeed('logs', 'web', '--since', '1h')).toMatch(
    /^s1 \(release 1\) \| version one €$/m,
  );
  expect(await cluster.succeed('logs', 's1')).toMatch(/^\{.*"node":"s1".*"msg":"the app is ready"\}$/m);
});

it('shows the log of a failed release, and nothing from before --since', async () => {
  expect(await cluster.run('up', '--env', 'VERSION=broken')).toMatchObject({ code: 1 });
  expect(await cluster.succeed('logs', 'web')).toMatch(/\(release 3\) \| version broken €$/m);
  expect(await cluster.succeed('logs', '--since', '2200-01-01')).toBe('');
  expect(await cluster.succeed('logs', '--since', '2200-01-01', '--app')).toBe('');
});

it('loses no log when several commands save at once, after one was killed while saving', async () => {
  const place = await readCluster({ name: cluster.name, engine: await connect() });
  const volume = logsVolume(cluster.name);
  await place.engine.reserve(`rollcall.writer.${volume}`, { 'rollcall.volume': volume });
  const progress = recordedProgress();
  await Promise.all(
    place.containers.map(async ({ id, node }) =>
      keepLogs({ ...place, engine: await connect(), progress }, [
        foundContainer(node, { id, service: 'race' }),
      ]),
    ),
  );
  expect(progress.lines).toEqual([]);
  const kept = await readKeptLogs(place, (logs) => logs.filter(({ service }) => service === 'race'));
  expect(kept.map(({ lines }) => lines.length > 0)).toEqual([true, true]);
});

it('down removes the logs and the pins', async () => {
  await cluster.succeed('down');
  const engine = await connect();
  expect(await engine.volumes.exists(logsVolume(cluster.name))).toBe(false);
  expect((await engine.containers()).filter(({ name }) => name.includes(cluster.name))).toEqual([]);
});
