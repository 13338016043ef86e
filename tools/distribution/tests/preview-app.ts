/** An app that has one of each thing that its previews must not get. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const SERVER = `const { readFileSync } = require('node:fs');
process.on('SIGTERM', () => process.exit());
const files = ['/run/secrets/key', '/site/.env'].map((path) => readFileSync(path, 'utf8'));
require('node:http').createServer((_, response) => response.end(JSON.stringify({ ...process.env, files }))).listen(3000);`;

interface PreviewApp {
  readonly name: string;
  /** An image with Node.js. */
  readonly image: string;
  /** Keys of the top-level x-rollcall. */
  readonly keys: string;
  /** The directory for data on the engine's host. */
  readonly data: string;
  readonly databasePort: string;
}

/** The paths at which `db` keeps data. */
export const DATA_PATHS = '/own/row /named/row /external/row /relative/row /absolute/row /state.db';

/** The engine needs the volume and the network NAME-external. All of production's secrets contain "live-". */
export async function writePreviewApp(directory: string, app: PreviewApp): Promise<void> {
  const { name, image, keys, data, databasePort } = app;
  const files = {
    'compose.yaml': `name: ${name}
x-rollcall:
  ${keys}
  protect: true
  directory: ${data}
  mounts: { .: config, ./relative: data, ./state.db: { db: data-file } }
  preview: { expire: "\${EXPIRE:-7d}" }
services:
  web:
    build: .
    extends: { file: base.yaml, service: base }
    volumes: [".:/site:ro"]
    secrets: [key]
    environment: [FROM_SHELL, "PASSWORD=\${PASSWORD:?}", "TOKEN=\${TOKEN:-none}"]
    x-rollcall: { route: "\${DOMAIN}", port: 3000 }
  db:
    image: ${image}
    entrypoint: [sleep, infinity]
    user: root
    init: true
    restart: always
    healthcheck: { test: [CMD, "true"] }
    ports: ["127.0.0.1:${databasePort}:5432"]
    networks: [default, external]
    volumes: [own:/own, named:/named, external:/external, ./relative:/relative, ${data}/absolute:/absolute, ./state.db:/state.db]
volumes: { own: {}, named: { name: ${name}-named }, external: { name: ${name}-external, external: true } }
networks: { external: { name: ${name}-external, external: true } }
secrets: { key: { file: key.txt } }
`,
    'base.yaml': 'services: { base: { env_file: web.env } }',
    Dockerfile: `FROM ${image}\nLABEL app=${name}\nCMD ["node", "/site/server.js"]`,
    'server.js': SERVER,
    '.env': 'DOMAIN=shop.test\nPASSWORD=live-password\nTOKEN=live-token\n',
    'web.env': 'STRIPE=live-stripe\n',
    'key.txt': 'live-key',
    'key.txt.preview': 'test-key',
    '.env.preview': '\uFEFFPASSWORD=test-password\r\nAPP_URL=$PREVIEW_URL/app\r\n',
  };
  await Promise.all(Object.entries(files).map(([file, text]) => writeFile(join(directory, file), text)));
}
