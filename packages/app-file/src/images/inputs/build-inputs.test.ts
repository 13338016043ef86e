import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { baseImages } from '@rollcall/drivers';
import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { Dockerignore } from '../../dockerfile/dockerignore.ts';
import { coversSteps, readInputs } from './build-inputs.ts';
import { copiedPaths } from './copied-paths.ts';

const CHECKOUT = `umask 022; mkdir -p app/src app/docs shared; cd app; touch src/a src/keep.log docs/a package.json ../shared/a
printf 'FROM node\\nCOPY package*.json src /app/\\n' > Dockerfile; printf '**/*.log\\n!src/keep.log\\n' > .dockerignore`;

/** The inputs of a new checkout, after a script has changed it. */
async function inputs(script = '', keys: object = {}, { architecture = 'amd64', secret = 'one' } = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'rollcall-inputs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execSync(`set -e; ${CHECKOUT}\n${script}`, { cwd, stdio: 'pipe' });
  const paths = { context: join(cwd, 'app'), additional_contexts: { shared: join(cwd, 'shared') } };
  const section = { ...paths, args: { A: '1', B: '2' }, secrets: [{ source: 'token' }], ...keys };
  return await readInputs([{ service: 'web', section, architecture }], { readSecret: async () => secret });
}

async function digest(...given: Parameters<typeof inputs>): Promise<string> {
  const found = await inputs(...given);
  if ('doubt' in found) throw new Error(found.doubt);
  return found.digest;
}

it.each<Parameters<typeof inputs>>([
  ['touch -t 200001010000 src/a'],
  ['chmod -R go+w ..'],
  ['touch src/debug.log'],
  ['echo 1 > docs/a'],
  ['', { args: { B: '2', A: '1' }, cache_from: ['type=gha'] }],
])('the inputs are the same after %j %j', async (...change) => {
  expect(await digest(...change)).toBe(await digest());
});

it.each<Parameters<typeof inputs>>([
  ['echo 1 > src/a'],
  ['mv src/a src/b'],
  ['chmod +x src/a'],
  ['chmod o-r src/a'],
  ['chmod o= src'],
  ['mkdir src/empty'],
  ['mkfifo src/pipe'],
  ['touch package-lock.json'],
  ['echo 1 > src/keep.log'],
  ['echo src/a >> .dockerignore'],
  ['touch Dockerfile.dockerignore src/debug.log'],
  ['echo USER 1 >> Dockerfile'],
  ['echo 1 > ../shared/a'],
  ['', { args: { A: '2', B: '2' } }],
  ['', { target: 'test' }],
  ['', {}, { architecture: 'arm64' }],
  ['', {}, { secret: 'two' }],
])('the inputs differ after %j %j %j', async (...change) => {
  expect(await digest(...change)).not.toBe(await digest());
});

it('covers the target of a copied link', async () => {
  const link = 'ln -sf docs/a package.json';
  expect(await digest(`${link}; echo 1 > docs/a`)).not.toBe(await digest(link));
});

it('identifies a copied .git by its commit and tags', async () => {
  const clone = (message: string) => `echo COPY . / >> Dockerfile; git init; git add .
    export GIT_AUTHOR_DATE=2020-01-01T00:00:00Z GIT_COMMITTER_DATE=2020-01-01T00:00:00Z
    git -c user.name=a -c user.email=a@example.com commit --no-gpg-sign -m ${message}`;
  const first = await digest(clone('one'));
  expect(await digest(`${clone('one')}; git gc`)).toBe(first);
  expect(await digest(clone('two'))).not.toBe(first);
  expect(await digest(`${clone('one')}; git tag v1`)).not.toBe(first);
});

it.each([
  { no_cache: true },
  { pull: true },
  { context: 'https://example.com/shop.git' },
  { additional_contexts: { lib: 'git@example.com:lib.git' } },
  { dockerfile: 'absent' },
  { dockerfile_inline: 'FROM a\nADD https://example.com/a /' },
  { dockerfile_inline: 'FROM a\nADD $URL /' },
  { dockerfile_inline: '# syntax=acme/frontend\nFROM a' },
])('is in doubt about %j', async (keys) => {
  expect(await inputs('', keys)).toHaveProperty('doubt');
});

it.each([
  ['copy --chown=1 ./a/ \\\r\n  # comment\r\n  /b $HOME', ['a', 'b']],
  ['COPY ["a b", "c", "/"]', ['a b', 'c']],
  ['COPY [a b, c, /]', ['a b', 'c']],
  ['COPY . /\nCOPY apps/$NAME/.. /', ['**', '**']],
  ['COPY --from=build /a /\nADD --checksum=sha256:1 https://example.com/a /', []],
  ['COPY <<END /a\nCOPY b /\nEND\nADD c /', ['c']],
  ['RUN --mount=type=cache,target=/a --mount=type=bind,source=uv.lock,target=b make', ['uv.lock']],
  ['RUN --mount=target=/src make', ['**']],
])('%j reads %j', (dockerfile, paths) => {
  expect(copiedPaths(dockerfile)).toEqual(paths);
});

it.each([
  [['COPY src /app', 'RUN make'], true],
  [['ONBUILD COPY . /app'], false],
  [undefined, false],
])('the inputs cover the steps %j: %s', (steps, expected) => {
  expect(coversSteps({ digest: '', copied: ['src'] }, steps)).toBe(expected);
});

it('finds base images, but not stages or other arguments', async () => {
  const text =
    'ARG V=1\nARG TOKEN=abc\nFROM node AS node\nFROM base:$V-$TARGETARCH AS b\nFROM b\nCOPY --from=0 a b';
  const section = {
    dockerfile_inline: text,
    args: { V: '2' },
    additional_contexts: { c: 'docker-image://tools' },
  };
  expect(await baseImages({ section, architecture: 'arm64' })).toEqual(['node', 'base:2-arm64', 'tools']);
});

it.each([
  ['\uFEFF/a/\r\n#b', 'a/b', '#b'],
  ['*.md', 'a.md', 'notes/a.md'],
  ['**.md', 'notes/a.md', 'a.MD'],
  ['a/**/c', 'a/c', 'a/bc'],
  ['app/(admin)+', 'app/(admin)+', 'app/admin'],
  ['*.py[cod]', 'a.pyc', 'a.py'],
  ['\\[id\\]', '[id]', 'i'],
  ['*\n! src\n**/*.log', 'src/a.log', 'src/a'],
])('the .dockerignore %j excludes %s, but not %s', (text, excluded, included) => {
  expect([excluded, included].map((path) => new Dockerignore(text).ignores(path))).toEqual([true, false]);
});

it('never skips a directory that has an included file', () => {
  const path = (...names: string[]) =>
    fc.array(fc.constantFrom(...names), { minLength: 1, maxLength: 3 }).map((each) => each.join('/'));
  const rule = fc
    .tuple(fc.constantFrom('', '!'), path('a', 'b', '*', '**', '**b', '[ab]'))
    .map((each) => each.join(''));
  const property = fc.property(fc.array(rule), path('a', 'b'), path('a', 'b'), (rules, directory, file) => {
    const ignore = new Dockerignore(rules.join('\n'));
    const isSkipped = ignore.ignores(directory) && !ignore.mayExceptBelow(directory);
    return !isSkipped || ignore.ignores(`${directory}/${file}`);
  });
  fc.assert(property, { numRuns: 3000 });
});
