import { posix } from 'node:path';
import { type AppCode, type Deployment, type Needs, RANDOM_SECRET } from './app-code.ts';

const HEALTH_PATHS = ['up', 'health', 'healthz', 'api/health', 'api/healthz'];
const SQLITE_DRIVER = /^((better-)?sqlite3|@libsql\/client)$/;
const MIGRATIONS = { prisma: 'npx prisma migrate deploy', 'drizzle-kit': 'npx drizzle-kit migrate' };

const scripts = (...stems: string[]) =>
  stems.flatMap((stem) => ['js', 'mjs', 'ts'].map((type) => `${stem}.${type}`));
const hasAny = (code: AppCode, paths: readonly string[]) =>
  paths.some((path) => code.has(path) || code.has(`src/${path}`));

export function nextJs(deployment: Deployment): Needs {
  const { code } = deployment;
  const health = HEALTH_PATHS.find((path) => hasAny(code, scripts(`app/${path}/route`, `pages/${path}`)));
  const path = health ?? (hasAny(code, ['app/favicon.ico', 'public/favicon.ico']) && 'favicon.ico');
  return {
    ...nodeApp(deployment),
    check: !code.read(...scripts('next.config')).includes('basePath') && path && `/${path}`,
  };
}

export function svelteKit(deployment: Deployment): Needs {
  const { code } = deployment;
  const config = code.read(...scripts('svelte.config', 'vite.config'));
  const path =
    HEALTH_PATHS.find((each) => hasAny(code, scripts(`routes/${each}/+server`))) ?? '_app/version.json';
  const { environment, edits = [], ...common } = nodeApp(deployment);
  return {
    ...common,
    check: !/\b(base|appDir)\s*:/.test(config) && `/${path}`,
    // Without it, the app assumes HTTPS, and rejects forms from any other origin.
    environment: { ...environment, PROTOCOL_HEADER: 'x-forwarded-proto' },
    edits: [
      ...edits,
      ...code
        .packages(['devDependencies'])
        .filter((name) => SQLITE_DRIVER.test(name))
        .map(
          (name) =>
            `Move ${name} from devDependencies to dependencies, because its native code cannot be bundled.`,
        ),
      config.includes('adapter-auto') &&
        'Replace adapter-auto with @sveltejs/adapter-node, which builds a server.',
    ],
  };
}

function nodeApp({ code, dockerfile, env, root, command, hasDatabase }: Deployment): Needs {
  const packages = code.packages();
  const uses = (pattern: RegExp) => packages.some((name) => pattern.test(name));
  const usesAuthJs = uses(/^(next-auth|@auth\/sveltekit)$/);
  const hasSqlite =
    !hasDatabase &&
    !/(DATABASE|TURSO)_AUTH_TOKEN/.test(code.read('.env', '.env.example')) &&
    (uses(SQLITE_DRIVER) || code.read('prisma/schema.prisma').includes('"sqlite"'));
  const url =
    env['DATABASE_URL'] ?? /^DATABASE_URL=['"]?([^'"\s]+)/m.exec(code.read('.env', '.env.example'))?.[1];
  const [, scheme = '', file] = (hasSqlite && /^(file:)?([\w./-]+)$/.exec(url ?? '')) || [];
  const database =
    file &&
    (posix.isAbsolute(file) && posix.dirname(file) !== root
      ? file
      : posix.join(root, 'data', posix.basename(file)));
  const [tool = '', migration] = Object.entries(MIGRATIONS).find(([name]) => packages.includes(name)) ?? [];
  // An image with several stages usually lacks the tool, or its files.
  const hasTool =
    dockerfile.match(/^FROM /gim)?.length === 1 &&
    (code.packages(['dependencies']).includes(tool) || !/omit|prod/.test(dockerfile));
  const migrates = hasTool && hasAny(code, ['prisma/migrations', 'drizzle']);
  return {
    migration: migrates && migration,
    data: [hasSqlite && (database ? posix.dirname(database) : 'data')],
    environment: { DATABASE_URL: database && `${scheme}${database}`, AUTH_TRUST_HOST: usesAuthJs && 'true' },
    secrets: {
      BETTER_AUTH_SECRET: uses(/^better-auth$/) && RANDOM_SECRET,
      AUTH_SECRET: usesAuthJs && !env['NEXTAUTH_SECRET'] && RANDOM_SECRET,
    },
    edits: [
      hasSqlite && !database && `Keep the SQLite database in ${root}/data.`,
      migration &&
        !migrates &&
        !/migrat/.test(command) &&
        `Put ${tool} and its migrations into the image, and set x-rollcall.before-deploy to \`${migration}\`.`,
    ],
  };
}
