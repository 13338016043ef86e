/** Anyone could own `rollcall` on Docker Hub or npm, so nothing that we supply may look that name up there. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { filesBelow, workspace } from './test-files.js';

const read = (path: string) => readFileSync(join(workspace, path), 'utf8');
const files = [...filesBelow(workspace)].map((path) => relative(workspace, path));
const supplied = files.filter((path) => /\.(md|ya?ml|template|hbs)$/.test(path));

/** These pages run their commands in a clone, where npx finds the workspace's program. */
const IN_A_CLONE = ['CONTRIBUTING.md', 'docs/guides/extend/node-types.md'];

function matches(pattern: RegExp, paths = supplied): string[] {
  return paths.flatMap((path) =>
    (read(path).replaceAll('\\\n', '').match(pattern) ?? []).map((match) => `${path}: ${match}`),
  );
}

test('no docker command pulls one of our images', () => {
  expect(matches(/docker (run|create|pull|service) (?!.*--pull never)[^`\n]*(?<= )rollcall\/.*/g)).toEqual(
    [],
  );
});

test('no Compose service pulls one of our images', () => {
  expect(matches(/^ *image: (.*:-)?["']?rollcall\/.*\n(?! *pull_policy: .*never)/gm)).toEqual([]);
});

test('no Swarm task pulls one of our images, which it would do with any pull policy', () => {
  expect(
    matches(/image: (.*:-)?["']?rollcall\/.*/g, [
      'stack.yaml',
      'docs/guides/other-setups/docker-stack-deploy.md',
    ]),
  ).toEqual([]);
});

test('no unguarded `docker build` uses one of our images', () => {
  const usesOurs = (path: string) =>
    files.includes(path) && /^(FROM |COPY --from=)rollcall\//m.test(read(path));
  const pages = supplied.filter((path) => usesOurs(path) || usesOurs(join(path, '../Dockerfile')));
  expect(pages).toContain('examples/static/README.md');
  expect(matches(/^(\$ )?docker (buildx |compose )?build.*/gm, pages)).toEqual([]);
});

test('bake does not push to Docker Hub by default', () => {
  expect(read('docker-bake.hcl')).toMatch(/variable "REGISTRY" \{[^}]*default = "127\.0\.0\.1:1\/"/);
});

test('no npm command downloads one of our packages', () => {
  const elsewhere = supplied.filter((path) => !IN_A_CLONE.includes(path));
  expect(matches(/\b(npx|dlx|npm exec)( -\S+)* @?rollcall\b.*/g, elsewhere)).toEqual([]);
  expect(matches(/\b(p?npm|yarn|nx) (i|install|add)\b[^`\n]* @?rollcall\b.*/g)).toEqual([]);
});

test('npm links all of our packages in a clone', () => {
  const packages: Record<string, { link?: true }> = JSON.parse(read('package-lock.json')).packages;
  const ours = Object.keys(packages).filter((path) =>
    /node_modules\/(@rollcall\/[^/]+|rollcall)$/.test(path),
  );
  expect(ours.filter((path) => !packages[path]?.link)).toEqual([]);
});
