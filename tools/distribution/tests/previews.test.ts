import { dirname } from 'node:path';
import { dockerTool, request, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { DATA_PATHS, writePreviewApp } from './preview-app.ts';
import { Terminal } from './terminal.ts';

const DEPLOY = 'rollcall deploy --watch 0 --ready-limit 600';

// The tests build on each other.
const name = `shop${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let http: string;

beforeAll(async () => {
  stage = await Stage.open('previews');
  const [image, compose, [port, databasePort]] = await Promise.all([
    stage.nodeImage(),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  http = port;
  terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(compose)),
    FROM_SHELL: 'live-shell',
    PASSWORD: 'live-exported',
  });
  const data = await stage.directory();
  await writePreviewApp(terminal.directory, { name, image, keys: `http: ${http}`, data, databasePort });
  await terminal.run(`docker volume create ${name}-external && docker network create ${name}-external
    ${DEPLOY} --yes && rollcall exec db -- sh -c 'echo live-row | tee ${DATA_PATHS}'`);
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

const page = async (host: string) =>
  (await request(`http://127.0.0.1:${http}/`, { headers: { host } })).text();
const remains = () =>
  terminal.run(
    `{ docker ps --all; docker volume ls; docker network ls; docker images; } | grep -e ${name}-- || true`,
  );

test("a preview runs at its own URL, without production's variables and secrets", async () => {
  const url = `http://pr-42.shop.test:${http}`;
  expect(await terminal.run(`${DEPLOY} --preview PR-42`)).toContain(`Preview URL: ${url}\n`);
  const [preview, production] = [await page('pr-42.shop.test'), await page('shop.test')];
  expect(preview).not.toContain('live-');
  expect(JSON.parse(preview)).toMatchObject({
    PREVIEW_URL: url,
    APP_URL: `${url}/app`,
    PASSWORD: 'test-password',
    files: ['test-key', expect.stringContaining('test-password')],
  });
  expect(JSON.parse(production)).toMatchObject({
    STRIPE: 'live-stripe',
    TOKEN: 'live-token',
    FROM_SHELL: 'live-shell',
  });
});

test('it has its own data and networks, and publishes no port', async () => {
  const script = `grep -rs live- ${DATA_PATHS}; echo test-row | tee ${DATA_PATHS}`;
  expect(await terminal.run(`rollcall exec db --preview pr-42 -- sh -c '${script}'`)).toBe('test-row\n');
  const filters = { label: [`rollcall.cluster=${name}--pr-42`, 'rollcall.service=db'] };
  const [db] = await stage.docker.listContainers({ filters });
  expect(db?.Ports.filter(({ PublicPort }) => PublicPort)).toEqual([]);
  expect(Object.keys(db?.NetworkSettings.Networks ?? {}).sort()).toEqual([
    `${name}--pr-42`,
    `${name}--pr-42_external`,
  ]);
});

test('dashboard forwards a port to the preview', async () => {
  const files = await stage.directory();
  const running = terminal.run(
    `rollcall dashboard --preview pr-42 > ${files}/url & echo $! > ${files}/pid; wait $! || echo $?`,
  );
  try {
    const url = await until('the URL', () => terminal.run(`grep http ${files}/url`), { limitMs: 120_000 });
    expect(await (await request(url.trim())).text()).toContain('<title>');
  } finally {
    await terminal.run(`kill $(cat ${files}/pid)`);
  }
  expect(await running).toBe('130\n');
});

test('neither an empty name nor a missing option confuses a preview with production', async () => {
  await expect(terminal.run('rollcall down --yes --preview ""')).rejects.toThrow('--preview');
  await expect(terminal.run(`${DEPLOY} --cluster ${name}--pr-42`)).rejects.toThrow('PREVIEW_CONFLICT');
});

test("a later deploy removes an expired preview entirely, and none of production's data", async () => {
  expect(await terminal.run(`EXPIRE=1s ${DEPLOY} --preview pr-42`)).toContain('No changes.');
  await until('the expiry', () => terminal.run(`${DEPLOY} --dry-run | grep 'expired preview pr-42'`), {
    limitMs: 120_000,
  });
  expect(await remains()).toContain('.preview.own');
  await terminal.run(DEPLOY);
  expect(await remains()).toBe('');
  expect(await terminal.run(`rollcall exec db -- cat ${DATA_PATHS}`)).toBe('live-row\n'.repeat(6));
  expect(await page('shop.test')).toContain('live-key');
});
