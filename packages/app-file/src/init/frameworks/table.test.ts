// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Compose's variables
import { expect, it } from 'vitest';
import { mappingAt } from '../../file/values.ts';
import { init, SERVER } from '../test-init.ts';

const OPTIONS = { ...SERVER, route: 'shop.test' };
const Dockerfile = 'FROM base\nWORKDIR /app\nCOPY . .\nEXPOSE 8000\nCMD gunicorn main:app\n';
const packages = (...names: string[]) =>
  JSON.stringify({ dependencies: Object.fromEntries(names.map((name) => [name, '1'])) });
const RAILS = {
  'bin/rails': '',
  'config/credentials.yml.enc': '',
  'config/routes.rb': 'get "up" => "rails/health#show"',
  'config/database.yml': 'production:\n  adapter: sqlite3\n  database: storage/main.sqlite3',
  'config/environments/production.rb': 'config.force_ssl = true',
};
const DJANGO = {
  'manage.py': 'setdefault("DJANGO_SETTINGS_MODULE", "shop.dev")',
  'shop/production.py': '\uFEFFfrom .base import *\r\nDEBUG = False\r\n',
  'shop/urls.py': 'path("staff/", admin.site.urls)',
  'shop/base.py': [
    'DEBUG = True',
    'ROOT_URLCONF = "shop.urls"',
    'INSTALLED_APPS = ["django.contrib.staticfiles"]',
    'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": BASE_DIR / "shop.db"}}',
    'MEDIA_ROOT = os.path.join(BASE_DIR, "media")',
  ].join('\n'),
};
const prepare = (files: Record<string, string>, text = '') => init(text, OPTIONS, { Dockerfile, ...files });

it.each<[string, Record<string, string>, string, string, string[], object]>([
  [
    'Rails',
    RAILS,
    '/up',
    'bin/rails db:prepare',
    ['storage:/app/storage'],
    { RAILS_MASTER_KEY: '${RAILS_MASTER_KEY:?}' },
  ],
  [
    'Django',
    DJANGO,
    '/staff/login/',
    'python manage.py migrate --noinput',
    ['data:/app/data', 'media:/app/media'],
    { DJANGO_SETTINGS_MODULE: 'shop.production', SECRET_KEY: '${SECRET_KEY:?}' },
  ],
  [
    'Laravel',
    {
      artisan: '',
      'bootstrap/app.php': "health: '/up',",
      '.env': 'DB_CONNECTION=sqlite\nAPP_KEY=development',
    },
    '/up',
    'php artisan migrate --force',
    ['app:/app/storage/app', 'database:/app/storage/database'],
    { DB_DATABASE: '/app/storage/database/database.sqlite', APP_KEY: '${APP_KEY:?}' },
  ],
  [
    'FastAPI',
    {
      'requirements.txt': 'fastapi',
      'alembic.ini': '',
      'main.py': 'app = FastAPI()\nurl = "sqlite:///./var/a.db"',
    },
    '/openapi.json',
    'alembic upgrade head',
    ['var:/app/var'],
    { FORWARDED_ALLOW_IPS: '*' },
  ],
  [
    'Next.js',
    {
      'package.json': packages('next', 'prisma', 'next-auth'),
      'src/app/api/health/route.ts': '',
      'prisma/migrations/1': '',
      '.gitignore': '/uploads/',
    },
    '/api/health',
    'npx prisma migrate deploy',
    ['uploads:/app/uploads'],
    { AUTH_SECRET: '${AUTH_SECRET:?}' },
  ],
  [
    'SvelteKit',
    {
      'package.json': packages('@sveltejs/kit', 'drizzle-kit', '@libsql/client'),
      'drizzle/1': '',
      '.env': 'DATABASE_URL=file:local.db',
    },
    '/_app/version.json',
    'npx drizzle-kit migrate',
    ['data:/app/data'],
    { DATABASE_URL: 'file:/app/data/local.db' },
  ],
])('writes what %s needs', async (_, files, check, migration, volumes, environment) => {
  const { data, output } = await prepare(files);
  expect(data).toMatchObject({
    services: { web: { volumes, environment, 'x-rollcall': { check, 'before-deploy': migration } } },
  });
  expect(Object.keys(mappingAt(data['volumes']))).toEqual(volumes.map((each) => each.split(':')[0]));
  expect(output).not.toMatch(/has no volume|as soon as its port is open/);
});

it.each([
  ['', true],
  ['# ', undefined],
])('follows %jconfig.force_ssl', async (prefix, https) => {
  const { data } = await prepare({
    ...RAILS,
    'config/environments/production.rb': `${prefix}config.force_ssl = true`,
  });
  expect(mappingAt(data['x-rollcall'])['https']).toBe(https);
});

it('lists the settings that Django lacks, until they are added', async () => {
  const [, lines = ''] = /shop\/production\.py:((?:\n {4}.*)+)/.exec((await prepare(DJANGO)).tasks) ?? [];
  expect(lines).toMatch(/SECRET_KEY.*ALLOWED_HOSTS = \["\.shop\.test"\].*\/app\/data\/shop\.db.*whitenoise/s);
  const { tasks } = await prepare({
    ...DJANGO,
    'shop/production.py': DJANGO['shop/production.py'] + lines.replace(/^ +/gm, ''),
  });
  expect(tasks).not.toMatch(/production\.py|whitenoise/);
});

it('does not take the secret in .env for that of production', async () => {
  expect((await prepare({ artisan: '', '.env': 'APP_KEY=a' })).tasks).toMatch(
    /secrets import.*needs APP_KEY/s,
  );
  expect((await prepare({ artisan: '', '.env': '', '.env.production': 'APP_KEY=b' })).tasks).toBe('');
});

it('only names the volumes for an existing file', async () => {
  const { data, tasks } = await prepare(RAILS, 'services: { web: { build: ., volumes: [.:/app] } }');
  expect(data).not.toHaveProperty('volumes');
  expect(tasks).toContain('Mount a named volume at /app/storage');
});

it('puts no volume over code', async () => {
  const { data, tasks } = await prepare({
    'requirements.txt': 'fastapi',
    'app/main.py': 'url = "sqlite:///./app/a.db"',
  });
  expect(data).toHaveProperty('services.web.volumes', ['data:/app/data']);
  expect(tasks).toContain('Keep the SQLite database in /app/data');
});

it("follows Django's BASE_DIR", async () => {
  const { data } = await prepare({
    ...DJANGO,
    'shop/base.py': `BASE_DIR = Path(__file__).parent\n${DJANGO['shop/base.py']}  # not "static"`,
  });
  expect(data).toHaveProperty('services.web.volumes', ['data:/app/data', 'media:/app/shop/media']);
});

it('adds no migration if the entrypoint would start the server instead', async () => {
  const { keys } = await prepare({
    ...RAILS,
    Dockerfile: `${Dockerfile}ENTRYPOINT ["./start"]`,
    start: 'exec puma',
  });
  expect(keys['web']).not.toHaveProperty('before-deploy');
});

it('recognizes an app whose script has a comment', async () => {
  const manifest = {
    scripts: { start: 'node build # port 3000' },
    devDependencies: { '@sveltejs/kit': '2' },
  };
  const files = {
    Dockerfile: 'FROM node\nWORKDIR /app\nEXPOSE 3000',
    'package.json': JSON.stringify(manifest),
  };
  expect((await init('', SERVER, files)).keys).toMatchObject({ web: { check: '/_app/version.json' } });
});

it('finds the uploads despite an unrelated constant, and names collectstatic until it is done', async () => {
  const files = {
    Dockerfile: 'FROM python\nWORKDIR /app\nEXPOSE 8000',
    'manage.py': 'setdefault("DJANGO_SETTINGS_MODULE", "src.shop.settings")',
    'src/shop/settings.py':
      'BASE_DIR = Path(__file__).parent.parent\nPROJECT_DIR = BASE_DIR.parent\nMEDIA_ROOT = BASE_DIR / "media"\nMIDDLEWARE = ["whitenoise"]',
  };
  const { data, tasks } = await init('', SERVER, files);
  expect(data).toMatchObject({ services: { web: { volumes: ['media:/app/src/media'] } } });
  expect(tasks).toContain('collectstatic');
});

it('names a native driver that SvelteKit would bundle', async () => {
  const devDependencies = { '@sveltejs/kit': '2', '@libsql/client': '1' };
  expect((await prepare({ 'package.json': JSON.stringify({ devDependencies }) })).tasks).toContain(
    'Move @libsql/client',
  );
});
