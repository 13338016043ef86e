/** The frameworks that `init` knows. The first match counts, because a Rails or Laravel app also has a package.json. */

import { type AppCode, type Deployment, type Needs, RANDOM_SECRET } from './app-code.ts';
import { nextJs, svelteKit } from './node.ts';
import { django, fastApi } from './python.ts';

export interface Framework {
  readonly name: string;
  isUsedBy(code: AppCode): boolean;
  needs(deployment: Deployment): Needs;
}

export const FRAMEWORKS: readonly Framework[] = [
  { name: 'Rails', isUsedBy: (code) => code.has('bin/rails'), needs: rails },
  {
    name: 'Django',
    isUsedBy: (code) => code.read('manage.py').includes('DJANGO_SETTINGS_MODULE'),
    needs: django,
  },
  { name: 'Laravel', isUsedBy: (code) => code.has('artisan'), needs: laravel },
  {
    name: 'FastAPI',
    isUsedBy: (code) => /\bfastapi\b/i.test(code.read('requirements.txt', 'pyproject.toml')),
    needs: fastApi,
  },
  { name: 'Next.js', isUsedBy: (code) => code.packages().includes('next'), needs: nextJs },
  { name: 'SvelteKit', isUsedBy: (code) => code.packages().includes('@sveltejs/kit'), needs: svelteKit },
];

function rails({ code, env, host, hasDatabase }: Deployment): Needs {
  const config = code.read('config/environments/production.rb');
  const databases = code.read('config/database.yml');
  const hasSqlite = !hasDatabase && databases.includes('adapter: sqlite3');
  const path = /^production:.*?database: *([\w/.]+)/ms.exec(databases)?.[1];
  const health = /get ['"]\/?([\w/-]+)['"].*rails\/health/.exec(code.read('config/routes.rb'))?.[1];
  const key = code.has('config/credentials/production.yml.enc')
    ? 'credentials/production'
    : code.has('config/credentials.yml.enc') && 'master';
  return {
    check: health && `/${health}`,
    migration: code.has('config/database.yml') && 'bin/rails db:prepare',
    data: [(hasSqlite || /active_storage\.service = :local/.test(config)) && 'storage'],
    // Rails 7.2 generates no path for production.
    environment: {
      DATABASE_URL: hasSqlite && !path && 'sqlite3:storage/production.sqlite3',
      ROLLCALL_CHECK_HOST: config.includes('config.hosts') && host,
    },
    secrets:
      key && !env['SECRET_KEY_BASE']
        ? { RAILS_MASTER_KEY: `the content of config/${key}.key` }
        : { SECRET_KEY_BASE: RANDOM_SECRET },
    edits: [
      /adapter: (postg|mysql|trilogy)/.test(databases) &&
        !hasDatabase &&
        'Add a database service, and give the app its address in DATABASE_URL.',
      hasSqlite &&
        path?.startsWith('db/') &&
        "In config/database.yml, move production's database from db/ to storage/.",
    ],
    needsHttps: /config\.(force|assume)_ssl = true/.test(config),
  };
}

function laravel({ code, dockerfile, env, root, hasDatabase }: Deployment): Needs {
  const app = code.read('bootstrap/app.php');
  const connection =
    env['DB_CONNECTION'] ?? /'DB_CONNECTION', *'(\w+)'/.exec(code.read('config/database.php'))?.[1];
  const hasSqlite = !hasDatabase && connection === 'sqlite';
  return {
    check: /health: *['"](\/[\w/-]*)['"]/.exec(app)?.[1],
    migration: 'php artisan migrate --force',
    data: ['storage/app', hasSqlite && 'storage/database'],
    environment: { DB_DATABASE: hasSqlite && `${root}/storage/database/database.sqlite` },
    secrets: { APP_KEY: 'the output of `php artisan key:generate --show`' },
    edits: [
      hasSqlite &&
        !/storage\/database|^USER /m.test(dockerfile) &&
        'Have the Dockerfile create storage/database for the user that PHP runs as.',
      app.includes('withMiddleware') &&
        !app.includes('trustProxies') &&
        "In bootstrap/app.php, call $middleware->trustProxies(at: '*'), or the app's links will use HTTP.",
    ],
  };
}
