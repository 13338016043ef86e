import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

// The tests build on each other.
let app: SmallApp;
let version = 0;

const PHOTO = `/media/2026/${'long name '.repeat(12)}ü.jpg`;
const USE = `printf "SQLite format 3\\\\0rows" > site; echo log > site-wal; mkdir -p media/2026; echo photo > ".${PHOTO}"`;
const VOLUMES = ['web-app-data:/app/data', 'web-app-media:/app/media'];
const inWeb = (script: string) => app.terminal.run(`rollcall exec web -- sh -ec '${script}' < /dev/null`);

async function deploy(options = '', volumes: string[] = [], keys = {}): Promise<string> {
  version += 1;
  const web = {
    image: app.image,
    environment: { VERSION: version },
    volumes,
    'x-rollcall': { route: '/', ...keys },
  };
  await app.write(
    { services: { web }, volumes: { 'web-app-data': {}, 'web-app-media': {} } },
    { protect: true },
  );
  return await app.rollcall(`deploy --watch 0 --ready-limit 200 ${options}`);
}

beforeAll(async () => {
  app = await openSmallApp('unmounted');
  expect(await deploy()).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('caches, logs, temporary files and built assets raise no alarm', async () => {
  await inWeb(`mkdir -p static/media .cache uploads; for file in static/app.js static/media/logo.png error.log notes /tmp/a.jpg;
    do echo text > $file; done; printf "SQLite format 3\\\\0" > /tmp/http.db`);
  expect(await deploy('--dry-run')).toMatch(/replace +web[^!]*exit 0\n$/);
});

test('they can be downloaded after the deploy', async () => {
  expect(await deploy()).toMatch(/; its files are kept.*exit 0\n$/s);
  expect(await app.get('/notes')).toBe(404);
  expect(await app.rollcall('files web --output lost.tar')).toMatch(/^Wrote .*exit 0\n$/ms);
  expect(await app.terminal.run('tar -xOf lost.tar app/notes tmp/a.jpg')).toBe('text\ntext\n');
});

test('a database and uploads stop the deploy and the restart of a protected app', async () => {
  await inWeb(USE);
  const output = await deploy();
  expect(output).toContain(
    '! web loses the data outside its volumes: the database /app/site, files in /app/media;',
  );
  for (const volume of VOLUMES) expect(output).toContain(`- ${volume}\n`);
  expect(output).toMatch(/need confirmation.*exit 1\n$/s);
  expect(await app.rollcall('restart web')).toMatch(/need confirmation.*web loses.*exit 1\n$/s);
  expect(await app.get(encodeURI(PHOTO))).toBe('photo');
});

test('a key declares them disposable', async () => {
  expect(await deploy('--dry-run', [], { disposable: ['/app/site', '/app/media/'] })).toMatch(
    /replace +web[^!]*exit 0\n$/,
  );
});

test('a copy stays if the deploy goes ahead', async () => {
  const output = await deploy('--yes');
  expect(output).toMatch(/keeps a copy of.*exit 0\n$/s);
  const [, volume] = /the volume (\S+) keeps/.exec(output) ?? [];
  const kept = await app.terminal.run(
    `docker run --rm -v ${volume}:/kept -w /kept/app ${app.image} cat site site-wal ".${PHOTO}"`,
  );
  expect(kept).toBe('SQLite format 3\0rowslog\nphoto\n');
});

test('new volumes receive the files before the migration, also after a failed attempt', async () => {
  await inWeb(USE);
  expect(await deploy('--yes', VOLUMES, { 'before-deploy': 'touch data/stale; false' })).toMatch(
    /The app runs release 3\.\nexit 1\n$/,
  );
  await inWeb('echo " later" >> site');
  const output = await deploy('--yes', VOLUMES, { 'before-deploy': 'echo migrated >> data/site' });
  expect(output).toMatch(/\/app\/site moves to \/app\/data.*exit 0\n$/s);
  expect(output).not.toMatch(/loses|keeps a copy/);
  expect(await inWeb('touch data/new media/new; ls data; cat data/site')).toBe(
    'new\nsite\nsite-wal\nSQLite format 3\0rows later\nmigrated\n',
  );
  expect(await deploy('', VOLUMES)).toMatch(/exit 0\n$/);
  expect(await app.get(encodeURI(PHOTO))).toBe('photo');
});

test('files that an earlier runtime has sent to a temporary home are marked, and the advice keeps them', async () => {
  const volumes = [...VOLUMES, 'state:/home/app/.state'];
  const web = { image: app.image, read_only: true, volumes, 'x-rollcall': { route: '/' } };
  await app.write({ services: { web }, volumes: { 'web-app-data': {}, 'web-app-media': {}, state: {} } });
  expect(await app.rollcall('deploy --watch 0 --ready-limit 200 --yes')).toMatch(/exit 0\n$/);
  expect(await app.rollcall('restart web --dry-run')).not.toContain('loses');

  await inWeb('cd /run/rollcall; rm -f home/.state; mkdir -p home/.state; echo rows > home/.state/db');
  const output = await app.rollcall('restart web');
  expect(output).toMatch(/loses the files in \/run\/rollcall\/home\/\.state.*exit 1\n$/s);
  await app.terminal.run(/docker exec .*/.exec(output)?.[0] ?? 'false');
  expect(await inWeb('cat /home/app/.state/db')).toBe('rows\n');
});
