import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseEnvFile } from '@rollcall/app-file';
import { EnvEntries } from '@rollcall/app-file/internal';
import { dockerTool, Stage } from '@rollcall/testkit';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';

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
});
afterAll(() => stage?.close());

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
