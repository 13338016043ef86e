import { posix } from 'node:path';
import { type Deployment, type Needs, RANDOM_SECRET } from './app-code.ts';

/** Gunicorn and Uvicorn otherwise ignore X-Forwarded-Proto, and the app then rejects forms and redirects to HTTP. */
const TRUSTS_BALANCER = { FORWARDED_ALLOW_IPS: '*' };
const SETTINGS_MODULE = /DJANGO_SETTINGS_MODULE['"],\s*['"]([\w.]+)/;
const fileOf = (module: string) => `${module.replaceAll('.', '/')}.py`;
const runnerOf = (command: string) => /\b(uv|poetry|pipenv|pdm) run /.exec(command)?.[0] ?? '';

export function django(deployment: Deployment): Needs {
  const { code, env, command, host, hasDatabase, hasProxy } = deployment;
  const { module, file, text } = djangoSettings(deployment);
  const setting = (name: string) => [...text.matchAll(new RegExp(`^${name} *= *(.*)`, 'gm'))].at(-1)?.[1];
  const urls = code.read(fileOf(/[\w.]+/.exec(setting('ROOT_URLCONF') ?? '')?.[0] ?? 'urls'));
  const health = /path\(\s*['"]((?:up|health[\w-]*)\/?)['"]/.exec(urls)?.[1];
  const admin = /path\(\s*['"]([\w-]+\/)['"],\s*admin\.site\.urls/.exec(urls)?.[1];
  const databases =
    text.includes('backends.sqlite3') && !hasDatabase
      ? [...text.matchAll(/['"]NAME['"](?::|\] *=)(.*\.(?:sqlite3?|db)['"])/g)]
      : [];
  const base = baseDirectory(file, setting);
  const database = pathIn(databases.at(-1)?.[1], base);
  const isAmongCode = database !== undefined && code.hasModules(posix.dirname(database));
  const media = !/storages\.backends/.test(text) && pathIn(setting('MEDIA_ROOT'), base);
  const key = setting('SECRET_KEY') ?? '""';
  const hasFixedKey = /^['"]/.test(key);
  const keyVariable = hasFixedKey ? 'SECRET_KEY' : /['"]([A-Z_]+)['"]/.exec(key)?.[1];
  const lacksHosts = (setting('ALLOWED_HOSTS') ?? '[]') === '[]';
  const servesStatic =
    hasProxy || !text.includes('staticfiles') || /whitenoise|servestatic|storages\.backends/.test(text);
  const trustsBalancer = /\b(gunicorn|uvicorn)\b/.test(command);
  const lines = [
    hasFixedKey && 'import os',
    hasFixedKey && 'SECRET_KEY = os.environ.get("SECRET_KEY")',
    setting('DEBUG') === 'True' && 'DEBUG = False',
    // The leading dot includes previews.
    lacksHosts && `ALLOWED_HOSTS = ["${host ? `.${host}` : '*'}"]`,
    !trustsBalancer &&
      !setting('SECURE_PROXY_SSL_HEADER') &&
      'SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")',
    isAmongCode &&
      `DATABASES["default"]["NAME"] = "${posix.join(deployment.root, 'data', posix.basename(database))}"`,
    !servesStatic && !setting('STATIC_ROOT') && `STATIC_ROOT = "${deployment.root}/staticfiles"`,
    !servesStatic && 'MIDDLEWARE.insert(1, "whitenoise.middleware.WhiteNoiseMiddleware")',
  ].filter(Boolean);
  const isSwitched =
    module !== (env['DJANGO_SETTINGS_MODULE'] ?? SETTINGS_MODULE.exec(code.read('manage.py'))?.[1]);
  const collects = deployment.dockerfile.includes('collectstatic');
  const isInBuild = deployment.dockerfile.includes(module) || code.read('manage.py').includes(module);
  const lacksManifest = /Manifest\w*Storage/.test(text) && !isInBuild;
  const isReachable = host !== undefined || lacksHosts || setting('ALLOWED_HOSTS')?.includes('*');
  return {
    check: isReachable && (health ? `/${health}` : admin && `/${admin}login/`),
    migration: `${runnerOf(command)}python manage.py migrate --noinput`,
    data: [database && (isAmongCode ? 'data' : posix.dirname(database)), media],
    environment: {
      DJANGO_SETTINGS_MODULE: isSwitched && module,
      ROLLCALL_CHECK_HOST: (health ?? admin) && host && `\${PREVIEW_HOST:-${host}}`,
      ...(trustsBalancer && TRUSTS_BALANCER),
    },
    secrets: keyVariable ? { [keyVariable]: RANDOM_SECRET } : {},
    edits: [
      lines.length > 0 && [`Add to the end of ${file}:`, ...lines].join('\n    '),
      !servesStatic &&
        'Add whitenoise to your requirements, because Django serves no static files in production.',
      !command.includes('collectstatic') &&
        (collects ? lacksManifest : !servesStatic || text.includes('whitenoise')) &&
        `Have the Dockerfile run: python manage.py collectstatic --noinput --settings ${module}`,
      media &&
        !hasProxy &&
        !urls.includes('views.static') &&
        [
          'Django serves no uploads in production either. If all are public and trusted, add to the end of urls.py:',
          'from django.conf import settings',
          'from django.views.static import serve',
          `urlpatterns.insert(0, path("${pathIn(setting('MEDIA_URL'))?.replace(/^\//, '') ?? 'media/'}<path:path>", serve, {"document_root": settings.MEDIA_ROOT}))`,
        ].join('\n    '),
    ],
    needsHttps: ['SECURE_SSL_REDIRECT', 'SESSION_COOKIE_SECURE', 'CSRF_COOKIE_SECURE'].some(
      (name) => setting(name) === 'True',
    ),
  };
}

/** Production's settings, after those that they import. */
function djangoSettings({ code, env }: Deployment): { module: string; file: string; text: string } {
  const usual = SETTINGS_MODULE.exec(code.read('manage.py'))?.[1] ?? 'settings';
  const siblings = ['production', 'prod'].map((name) => usual.replace(/\w+$/, name));
  const module = env['DJANGO_SETTINGS_MODULE'] ?? siblings.find((each) => code.has(fileOf(each))) ?? usual;
  const file = [`${module}.__init__`].map(fileOf).find((each) => code.has(each)) ?? fileOf(module);
  const bases = [...code.read(file).matchAll(/^from (\.?)([\w.]+) import \*/gm)].map(([, dot, name = '']) =>
    posix.join(dot ? posix.dirname(file) : '.', fileOf(name)),
  );
  return { module, file, text: code.read(...bases, file) };
}

/** BASE_DIR is some levels above the settings, possibly by way of another constant. */
function baseDirectory(file: string, setting: (name: string) => string | undefined): string {
  const own = setting('BASE_DIR') ?? '';
  const constant = /\b[A-Z][A-Z_]{3,}\b/.exec(own)?.[0];
  const levels = `${own} ${constant && setting(constant)}`.match(/\.parent\b|dirname/g)?.length;
  return (levels && file.split('/').slice(0, -levels).join('/')) || '.';
}

/** Reads `"/a"`, `BASE_DIR / "a" / "b"` or `os.path.join(BASE_DIR, "a")`; undefined for any other expression. */
function pathIn(expression = '', base = '.'): string | undefined {
  if (!/^\s*(str\(|os\.path\.join\()?(['"]|BASE_DIR\s*[/,])/.test(expression)) return undefined;
  const parts = [...expression.matchAll(/['"]([\w./-]+)['"]/g)].map(([, part = '']) => part);
  return parts.length > 0 ? posix.join(expression.includes('BASE_DIR') ? base : '', ...parts) : undefined;
}

export function fastApi({ code, command, root, hasDatabase }: Deployment): Needs {
  const main = code.read(fileOf(/([a-z][\w.]*):[a-z]\w*/.exec(command)?.[1] ?? 'main'), 'app/main.py');
  const text = `${main}${code.read(...['database', 'db', 'app.database', 'app.db'].map(fileOf))}`;
  const hasSqlite = !hasDatabase && text.includes('sqlite');
  const written = /sqlite[\w+]*:\/{3}(?:\.\/)?([\w/-]+)\//.exec(text)?.[1];
  const directory = written && !code.hasModules(written) ? written : undefined;
  return {
    check:
      /@app\.get\(\s*['"](\/(?:up|ping|health[\w-]*))['"]/.exec(main)?.[1] ??
      (/FastAPI\(/.test(main) && !/openapi_url|iddleware/.test(main) && '/openapi.json'),
    migration: code.has('alembic.ini') && `${runnerOf(command)}alembic upgrade head`,
    data: [hasSqlite && (directory ?? 'data')],
    environment: TRUSTS_BALANCER,
    edits: [
      hasSqlite &&
        !directory &&
        `Keep the SQLite database in ${root}/data, as in sqlite:///${root}/data/app.db.`,
    ],
  };
}
