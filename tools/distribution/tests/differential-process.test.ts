/** An app's process sees the same in a node as under Compose, apart from the documented differences. */
import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const REPORT = `{ env; echo "id=$(id)"; echo "directory=$(pwd)"; echo "umask=$(umask)"; echo "limits=$(echo $(ulimit -a; ulimit -Ha))"
  echo "status=$(echo $(grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status))"; echo "rc=$(cat ~/.apprc)"
  echo "state=$(realpath ~/.state/.)"; echo end=; } 2> /dev/null | sed 's/^/seen /'; exec httpd -f -p 8000`;

const SERVICES = {
  usual: {
    group_add: ['44'],
    working_dir: '/data',
    ulimits: { nofile: { soft: 500, hard: 600 } },
    environment: { NODE_OPTIONS: '--x' },
  },
  volume: { read_only: true, volumes: ['state:/home/app/.state'] },
  readonly: { read_only: true },
  homeless: { user: '4321:4321', volumes: ['state:/.state'] },
};
/** Their homes are not writable, and have no mount. */
const WITH_TEMPORARY_HOME = ['readonly', 'homeless'];

let app: SmallApp;
let underCompose: Record<string, object>;

async function seenBy(logs: string) {
  const log = await until('the report', () => app.terminal.run(logs), {
    accept: (text) => text.includes('seen end='),
  });
  const entries = [...log.matchAll(/seen (\w+)=(.*)/g)].map(([, key, value]) => [key, value]);
  return Object.fromEntries(entries.filter(([key = '']) => !/^(HOSTNAME$|(X_)?ROLLCALL_)/.test(key)));
}

beforeAll(async () => {
  app = await openSmallApp('process');
  const common = {
    image: app.image,
    command: ['sh', '-c', REPORT.replaceAll('$', '$$$$')],
    'x-rollcall': {},
  };
  const services = Object.fromEntries(
    Object.entries(SERVICES).map(([name, keys]) => [name, { ...common, ...keys }]),
  );
  await app.write({ services, volumes: { state: {} } });
  await app.terminal.run('docker compose up --detach');
  underCompose = {};
  for (const name of Object.keys(SERVICES)) underCompose[name] = await seenBy(`docker compose logs ${name}`);
  await app.terminal.run('docker compose down --timeout 0');
  expect(await app.rollcall('deploy --watch 0 --ready-limit 200')).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test.each(Object.keys(SERVICES))(
  '%s: environment, user, groups, directory, umask, limits and home',
  async (name) => {
    expect(underCompose[name]).toMatchObject({ state: expect.stringMatching(/^(\/home\/app)?\/\.state$/) });
    expect(await seenBy(`rollcall logs ${name} 2>&1`)).toEqual({
      ...underCompose[name],
      PORT: '8000',
      ...(WITH_TEMPORARY_HOME.includes(name) && { HOME: '/run/rollcall/home' }),
    });
  },
);
