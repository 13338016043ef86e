import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Deployed } from '@rollcall/deploy';
import { expect, it, onTestFinished } from 'vitest';
import { compileApp } from '../file/compile.ts';
import type { LoadedApp } from './read-app.ts';
import { withholdCredentials } from './withhold.ts';

const ENV = { PW: 'backup-secret', HOOK: 'https://chat.example/1', LIVE: 'yes', REGION: 'eu-central-1' };
const TOP = `x-rollcall: { Backup: { password: "\${PW:?}" }, notify: "\${LIVE:+$HOOK}" }\n`;
const WEB = 'services: { web: { env_file: .env } }';
const naming = (environment: string) => `services: { web: { environment: ${environment} } }`;

interface Situation {
  readonly files?: readonly string[];
  readonly env?: object;
  /** The variables of the current release. */
  readonly before?: object;
  readonly recorded?: object | undefined;
  readonly mounted?: string;
}

async function deploy({ files = [WEB], env = ENV, before = {}, recorded, mounted = '' }: Situation = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'base.yaml'), naming('[PW]'));
  const environment = { AWS_SECRET_ACCESS_KEY: 'storage-secret', AWS_DEFAULT_REGION: ENV.REGION };
  const { partial: app } = compileApp({
    name: 'shop',
    'x-rollcall': {
      backup: { repository: 'rest:https://u:rest-secret@store.example', password: ENV.PW, environment },
      notify: ENV.HOOK,
    },
    services: { web: { image: 'shop', environment: env } },
  });
  const written = [TOP, ...files].map((text) => ({ path: join(directory, 'compose.yaml'), text }));
  const configs = [
    { service: 'web', target: '/app', entries: [{ path: '.env', content: Buffer.from(mounted) }] },
  ];
  const history = {
    app: { credentials: recorded },
    current: { services: [{ service: 'web', spec: { env: before } }] },
  };
  const lines: unknown[] = [];
  const print = (text: unknown) => void lines.push(text);
  const result = await withholdCredentials(
    { app, project: { directory, files: written }, contents: new Map(), configs } as unknown as LoadedApp,
    { cluster: { containers: [], all: [] }, history } as unknown as Deployed,
    { print, warn: print },
  );
  const given = result.app.services[0]?.spec.env ?? {};
  return {
    names: Object.keys(given).join(),
    output: lines.join(''),
    next: { before: given, recorded: result.credentials },
  };
}

it('withholds the variables of the password and of notify from a new app, and reports that once', async () => {
  const { names, output, next } = await deploy();
  expect(names).toBe('LIVE,REGION');
  expect(output).toMatch(/^Withheld from web: PW, HOOK .*`environment`\.\n$/);
  expect(await deploy(next)).toMatchObject({ names, output: '' });
});

it.each([
  [[naming('[PW]')], true],
  [[naming('["PW=$PW"]')], true],
  [[naming('{ PW: null }'), naming('{ A: b }')], true],
  [['x-env: &env { PW: $PW }\nservices: { web: { environment: { <<: *env } } }'], true],
  [['services: { web: { extends: { file: base.yaml, service: web } } }'], true],
  [['include: [base.yaml]'], true],
  [[naming('[PW]'), naming('{ PW: !reset null }')], false],
  [[naming('[PW]'), naming('!reset {}')], false],
  [[naming('[PW]'), naming('!override { A: b }')], false],
  [[WEB, 'services: { other: { environment: [PW] } }'], false],
])('passes a variable only if `environment` names it: %j', async (files, isPassed) => {
  expect((await deploy({ files })).names).toBe(`${isPassed ? 'PW,' : ''}LIVE,REGION`);
});

it('withholds a variable again when `environment` no longer names it', async () => {
  const { next } = await deploy({ files: [naming('[PW]')] });
  expect((await deploy(next)).names).toBe('LIVE,REGION');
});

it('keeps the variables that an app already has, and explains once how to withhold them', async () => {
  const { names, output, next } = await deploy({ before: ENV });
  expect(names).toBe('PW,HOOK,LIVE,REGION');
  expect(output).toContain('`environment: { PW: "", HOOK: "" }`');
  expect(await deploy(next)).toMatchObject({ names, output: '' });
});

it('keeps them for a job whose container was pruned', async () => {
  const { names, next } = await deploy({ before: ENV });
  expect((await deploy({ recorded: next.recorded })).names).toBe(names);
});

it('does not withhold a variable in the host name of a URL', async () => {
  const notify = 'x-rollcall: { notify: "https://ntfy.$DOMAIN/$TOPIC" }';
  const env = { DOMAIN: 'example.com', TOPIC: 'secret' };
  expect((await deploy({ files: [WEB, notify], env })).names).toBe('DOMAIN');
});

it('does not count an empty variable as one that the app has', async () => {
  expect((await deploy({ before: { PW: '', HOOK: '' } })).names).toBe('LIVE,REGION');
});

it('only warns about storage keys, copies and files, which the app may need', async () => {
  const env = { S3: 'storage-secret', REST: 'rest-secret', DB: ENV.PW, REGION: ENV.REGION };
  const situation = { env, mounted: `PW=${ENV.PW}` };
  const { names, output, next } = await deploy(situation);
  expect(names).toBe('S3,REST,DB,REGION');
  expect(output).toMatch(/^(?!.*-secret).*\{ S3: "", REST: "", DB: "" \}.*backup.password in \/app\/.env/);
  expect((await deploy({ ...situation, ...next })).output).toBe('');
});
