import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, request, Stage, threeFreePorts } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';

const SERVER = `process.on('SIGTERM', () => process.exit());
require('node:http').createServer((_, response) => response.end('one')).listen(3000);`;

// The tests build on each other.
const name = `mounts${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let http: string;
/** Stands in for the project's directory on a server. */
let server: string;

beforeAll(async () => {
  stage = await Stage.open('mounts');
  const [node, compose, [port, stats]] = await Promise.all([
    stage.nodeImage(),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  [http, server] = [port, await stage.directory()];
  const image = await stage.image(
    name,
    `FROM ${node}\nUSER root\nRUN mkdir /conf && touch /conf/default && echo shop:x:1234:99::/: >> /etc/passwd\nCMD ["node"]`,
  );
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  const file = `name: ${name}
x-rollcall:
  http: ${http}
  stats: ${stats}
  directory: ${server}
services:
  web:
    image: ${image}
    command: [node, /site/server.js]
    volumes: [./src:/site]
    x-rollcall: { route: /, port: 3000 }
  store:
    image: ${image}
    command: [sleep, infinity]
    init: true
    restart: always
    user: shop
    read_only: true
    tmpfs: [/scratch]
    volumes: ["\${PWD}/conf:/conf:ro", ./app.ini:/data/app.ini, ./data:/data, ./acme.json:/acme.json]
    secrets: [{ source: token, uid: "7", gid: "8", mode: 0440 }]
    configs: [{ source: extra, target: /scratch/extra }]
secrets: { token: { file: ./app.ini } }
configs: { extra: { content: extra } }
`;
  await terminal.run(`mkdir -p src conf/empty data; echo laptop > data/row; echo ini > app.ini; echo 'echo ran' > conf/run
    chmod 600 app.ini; chmod 750 conf/run; ln -s ../../../etc/passwd conf/link`);
  await writeFile(join(terminal.directory, 'compose.yaml'), file);
  await writeFile(join(terminal.directory, 'src/server.js'), SERVER);
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

const rollcall = (words: string) => terminal.run(`rollcall ${words} 2>&1`);
const deploy = () => rollcall('deploy --watch 0 --ready-limit 600');
const page = async () => (await request(`http://127.0.0.1:${http}/`)).text();
const copies = async () =>
  (await stage.docker.listVolumes()).Volumes.map(({ Name }) => Name).filter((each) =>
    each.startsWith(`rollcall.files.${name}.`),
  );

test('configuration travels with its modes, and data stays where it is', async () => {
  await rollcall('init');
  expect(await rollcall('deploy --dry-run')).toMatch(/upload +\.\/conf +1 file/);
  expect([await copies(), await terminal.run(`ls ${server}`)]).toEqual([[], '']);

  await deploy();
  expect(await page()).toBe('one');
  const script = `ls /conf /data; /conf/run; readlink /conf/link; cat /data/app.ini; echo server > /data/row
    stat -c "%a %u:%g" /conf/run /data/app.ini /acme.json /run/secrets/token; test -w /conf || cat /scratch/extra`;
  expect((await rollcall(`exec store -- sh -c '${script}'`)).split(/\n+/)).toEqual([
    ...['/conf:', 'empty', 'link', 'run', '/data:', 'app.ini', 'ran', '../../../etc/passwd', 'ini'],
    ...['750 1234:99', '600 1234:99', '600 1234:99', '440 7:8', 'extra'],
  ]);
  await terminal.run('touch app.ini conf/run');
  expect(await deploy()).toContain('No changes.');
});

test('a changed file replaces only its service, and rolls back', async () => {
  await rollcall(`exec web -- sh -c 'echo photo > /site/photo.jpg'`);
  await terminal.run('sed -i s/one/two/ src/server.js');
  const output = await deploy();
  expect(output).toMatch(/replace +web .*mounted files/);
  expect(output).not.toMatch(/replace +store/);
  expect(output).toContain('the app has stored ./src/photo.jpg');
  expect(await page()).toBe('two');

  await rollcall('rollback --watch 0 --ready-limit 600');
  expect(await page()).toBe('one');
});

test('down removes the copies, but nothing that the app has stored', async () => {
  // The size stays the same.
  await rollcall(`exec store -- sh -c 'echo INI > /data/app.ini'`);
  const kept = [...(await rollcall('down')).matchAll(/the volume (\S+) is kept, .* stored (\S+) in it/g)];
  expect(kept.map(([, , file]) => file).sort()).toEqual(['data', 'photo.jpg']);
  expect((await copies()).sort()).toEqual(kept.map(([, volume]) => volume).sort());
  expect(await terminal.run(`cat ${server}/data/row data/row`)).toBe('server\nlaptop\n');
});
