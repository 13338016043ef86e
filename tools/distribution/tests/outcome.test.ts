/** A failed deploy reports what it has done to the data, and what is really serving. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type BackupApp, openBackupApp } from './backup-app.ts';
import { HTTPD } from './small-app.ts';
import { WebhookInbox } from './webhook-inbox.ts';

/** Like Nextcloud, it upgrades its volume when it starts, and rejects one of a later version. */
const upgrading = (version: number, then: string) => `${HTTPD}
CMD ["sh", "-c", "test 0$(cat /data/version) -le ${version} || exit 1; echo ${version} > /data/version; ${then}"]`;

// The tests build on each other.
let app: BackupApp;
let inbox: WebhookInbox;
let image: string;

function deploy({ web = {}, backup = {}, migration = '', options = '' } = {}): Promise<string> {
  const migrate = {
    image: app.images.postgres,
    environment: { PGPASSWORD: 'db&se#cr@t (1)' },
    command: ['psql', '-h', 'db', '-U', 'postgres', '-c', migration],
    networks: ['back'],
    depends_on: ['db'],
  };
  const depends_on = migration ? { migrate: { condition: 'service_completed_successfully' } } : {};
  return app.deploy(
    {
      backup,
      cluster: { notify: { url: inbox.url, resources: false } },
      web: { image, depends_on, 'x-rollcall': { route: '/' }, ...web },
      services: migration ? { migrate } : {},
    },
    options,
  );
}

beforeAll(async () => {
  app = await openBackupApp('outcome');
  inbox = await WebhookInbox.open(app.stage);
  image = await app.stage.image(`${app.name}-one`, upgrading(1, 'exec httpd -f -p 8000'));
  expect(await deploy({ options: '--skip-backup' })).toMatch(/exit 0\n$/);
  await app.sql("CREATE TABLE notes AS SELECT 'saved' AS text");
});

afterAll(() => app?.close());

test('a failed release names its migration, and the snapshot from before it', async () => {
  const output = await deploy({ migration: 'DELETE FROM notes', web: { command: ['false'] } });
  expect(output).toContain('A migration ran, and was not reverted: the job migrate.');
  expect(output).not.toContain('is in place');
  expect(output).toMatch(/The app runs release 1\.\nexit 1\n$/);
  const [, id] = /restore db --snapshot (\w+)/.exec(output) ?? [];
  expect(await app.restic(`dump ${id} /db.sql`)).toContain('\nsaved\n');
  await inbox.find(/^failed deploy: .*A migration ran, and was not reverted\. The app runs release 1/);
});

test('a missing repository stops a migration only with the key', async () => {
  const rename = (from: string, to: string) =>
    app.terminal.run(`docker run --rm -v '${app.repository}:/r' -w /r ${app.images.web} mv ${from} ${to}`);
  await rename('config', 'away');
  const migration = "INSERT INTO notes VALUES ('migrated')";
  expect(await deploy({ migration, backup: { 'before-deploy': true } })).toMatch(
    /No migration has run.*exit 1\n$/s,
  );
  expect(await deploy({ migration })).toMatch(/the backup of db failed.*The deploy continues.*exit 0\n$/s);
  expect(await app.sql('TABLE notes')).toBe('migrated\n');
  await rename('away', 'config');
});

test('an upgrade that strands the old image is backed up first, and reported as an outage', async () => {
  const output = await deploy({
    web: { image: await app.stage.image(`${app.name}-two`, upgrading(2, 'exit 1')) },
  });
  expect(output).toMatch(/back up +web +before its image changes/);
  expect(output).toMatch(/is not serving correctly: GET http:\/\/localhost\/: .*\nexit 1\n$/);
  expect(output).not.toContain('The app runs');
  const [, id] = /restore web --snapshot (\w+)/.exec(output) ?? [];
  await inbox.find(/^failed deploy: .*The app is not serving correctly: check web\.$/);
  expect(await app.rollcall(`restore web --snapshot ${id} --yes --ready-limit 200`)).toMatch(
    /in rotation.*exit 0\n$/s,
  );
});
