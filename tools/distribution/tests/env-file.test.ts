import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Project, parseEnvFile, readApp } from '@rollcall/app-file';
import { EnvEntries, keepDollarSigns } from '@rollcall/app-file/internal';
import { dockerTool, Stage } from '@rollcall/testkit';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

const text = (...units: string[]) =>
  fc.string({ unit: fc.constantFrom(...'an1 #={}é\t', '$$', '$H', `\${H}`, ...units), maxLength: 6 });
const BACKSLASHES = ['\\\\', '\\n', '\\t', '\\d', '\\$a', '\\0101'];
const comment = fc.constantFrom('', ' ', ' # c', ` # it's "c"`, '#c');

/** What may follow the `=` in a file that Compose accepts. */
const value = fc.oneof(
  text('a"', "a'", '\\n'),
  fc.tuple(text(...BACKSLASHES, '\\"', "'", '\n'), comment).map(([inner, rest]) => `"${inner}"${rest}`),
  fc.tuple(text(...BACKSLASHES, "\\'", '"', '\n'), comment).map(([inner, rest]) => `'${inner}'${rest}`),
);
const definition = fc.tuple(fc.constantFrom('', '  ', 'export '), fc.constantFrom('=', ' = '), value);
const definitions = fc.sample(definition, { numRuns: 2_000 }).map(([prefix, equals, rest], index) => ({
  name: `V${index}`,
  text: `${prefix}V${index}${equals}${rest}\n`,
}));

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('env-file');
  vi.stubEnv('DOCKER_CONFIG', dirname(dirname(await dockerTool('docker-compose'))));
});
afterAll(() => {
  vi.unstubAllEnvs();
  return stage?.close();
});

/** The variables that a Compose service would get from an env file. */
async function readByCompose(content: string): Promise<Record<string, string>> {
  const cwd = await stage.directory();
  await writeFile(join(cwd, 'app.env'), content);
  await writeFile(
    join(cwd, 'compose.yaml'),
    'name: env\nservices: { app: { image: none, env_file: app.env } }',
  );
  const compose = await dockerTool('docker-compose');
  const { stdout } = await promisify(execFile)(compose, ['config', '--format', 'json'], {
    cwd,
    env: { H: 'h' },
  });
  // The output is a Compose file again, so each $ is doubled.
  return JSON.parse(stdout.replaceAll('$$', '$')).services.app.environment;
}

it("a value in an env file is the same as Compose's, or has a warning", async () => {
  const content = definitions.map(({ text }) => text).join('');
  const expected = await readByCompose(content);
  const { variables, warnings } = parseEnvFile(content, 'app.env');
  const ambiguous = new Set(warnings.map((warning) => /: (V\d+) /.exec(warning)?.[1]));
  const clear = definitions.filter(({ name }) => !ambiguous.has(name));

  expect(Object.keys(variables).sort()).toEqual(Object.keys(expected).sort());
  expect(clear.filter(({ name }) => variables[name] !== expected[name])).toEqual([]);
  expect(clear.length).toBeGreaterThan(definitions.length / 2);
});

it('`rollcall secrets` accepts the syntax of Compose, which reads its values literally', async () => {
  const clear = definitions.filter(({ text }) => !/\$H\w/.test(text));
  expect(EnvEntries.parse(clear.map(({ text }) => text).join(''), 'app.env').names).toEqual(
    clear.map(({ name }) => name),
  );
  const values = fc
    .sample(text(...BACKSLASHES, ...'\\"\'\n\r$'), { numRuns: 2_000 })
    .map((each, index) => [`V${index}`, each] as const);
  const written = values.map(([name, each]) => new EnvEntries().with(name, each).text).join('');
  expect(await readByCompose(written)).toEqual(Object.fromEntries(values));
});

/** What a deploy makes of an app's `.env`: the variables of its service, and all messages. */
async function readByDeploy(content: string | Buffer, keys = '') {
  const directory = await stage.directory();
  await writeFile(join(directory, '.env'), content);
  const file = `name: env\nx-rollcall: {}\nservices: { app: { image: none, env_file: .env, ${keys} } }`;
  await writeFile(join(directory, 'compose.yaml'), file);
  const project = await Project.find({ file: [] }, { directory, signal: new AbortController().signal });
  const messages: unknown[] = [];
  const read = await readApp(project as Project, undefined, { warn: (each) => messages.push(each) }).catch(
    ({ message, advice }) => void messages.push(message, ...advice),
  );
  return { env: read?.app.services[0]?.spec.env, output: messages.join('\n') };
}

it('a value that was set reaches its service unchanged', async () => {
  const words = [
    '0o17',
    '1e3',
    '0x1F',
    '1_000',
    '007',
    '1.0',
    '-0',
    '.inf',
    '~',
    'null',
    'True',
    '2001-01-01',
    '<<',
  ];
  const unit = fc.constantFrom(...words, ...' \t\n\r\\"\'$#:-|é🍊\x1b\x7f\x85\xa0\u2028\uFEFF', '\r\n', '$$');
  const values = [...words, ...fc.sample(fc.string({ unit, maxLength: 6 }), { numRuns: 2_000 })].map(
    (each, index) => [`V${index}`, each] as const,
  );
  const written = values.map(([name, each]) => new EnvEntries().with(name, each).text).join('');
  expect(await readByDeploy(written)).toEqual({ env: Object.fromEntries(values), output: '' });
});

it('an imported password reaches its service unchanged, unless a warning states what changes', async () => {
  const passwords = fc.sample(fc.stringMatching(/^[a$][aQZ9_!$$$#%&'"\\]{1,9}$/), { numRuns: 2_000 });
  const imported = passwords
    .map((password, index) => ({
      password,
      name: `V${index}`,
      ...keepDollarSigns(`V${index}=${password}`, '', {}),
    }))
    .filter(({ warnings }) => warnings.every((each) => each.includes('stored as plain text')));
  const { text } = EnvEntries.parse(imported.map((each) => each.text).join(''), 'app.env');
  expect(await readByDeploy(text)).toEqual({
    env: Object.fromEntries(imported.map(({ name, password }) => [name, password])),
    output: '',
  });
  expect(imported.filter(({ warnings }) => warnings.length > 0).length).toBeGreaterThan(100);
});

it.each([
  ['PW=Xk3$QZ9!m', '', 'PW in .env has a $'],
  ['PW=Xk3$QZ9!m', 'scale: many', 'PW in .env has a $'],
  ['PW="Xk3QZ9\nB=QZ9', '', 'unterminated quoted value'],
  ['PW=QZ9${', '', 'single quotes'],
  ['A=1\nQZ9!m\nB=QZ9', '', 'line 2: unexpected character'],
  [`URL=\${DB_HOST}`, '', '"DB_HOST" variable is not set'],
  [Buffer.from('PW=QZ9ë', 'latin1'), '', 'PW is not valid UTF-8'],
  [Buffer.from('\uFEFFPW=QZ9', 'utf16le'), '', 'save the file as UTF-8'],
  ['A=1', 'user: $OWNER', '"OWNER" variable is not set'],
])('a deploy reports the problem in %j without a part of a value', async (content, keys, message) => {
  const { output } = await readByDeploy(content, keys);
  expect(output).toContain(message);
  expect(output).not.toContain('QZ9');
});
