import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Release, Repository } from '@rollcall/deploy';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readProvenance } from '../app/provenance.ts';
import { Checkout } from '../source/checkout.ts';
import { commitRisks, fileRisks, readOwnership } from './source.ts';

const root = mkdtempSync(join(tmpdir(), 'checkouts-'));
const EMPTY = { number: 1, createdAt: '', changes: [], services: [], secrets: {} };
const SHOP = 'git@git.test:acme/shop.git';

/** `commit YEAR` adds a commit, and `clone BRANCH ORIGIN [OPTION]` clones one branch of the shop. */
async function checkout(script: string, directory = mkdtempSync(join(root, 'clone-'))) {
  const functions = `
commit() { GIT_COMMITTER_DATE=$1-01-01T00:00:00Z git -c user.name=Test -c user.email=test@example.com commit --allow-empty -m $1; }
clone() { git clone --single-branch --branch $1 $3 file://${root}/shop .; git remote set-url origin $2; }`;
  execSync(`set -e; ${functions}; mkdir -p ${directory}; cd ${directory}; ${script}`, { stdio: 'pipe' });
  return await Checkout.read(directory);
}

const directory = join(root, 'shop');
const provenance = async (files: Record<string, string>) =>
  await readProvenance(
    {
      directory,
      files: Object.entries(files).map(([name, text]) => ({ path: join(directory, name), text })),
    },
    await Checkout.read(directory),
  );

let repository: Repository | undefined;
let running: Release;
beforeAll(async () => {
  const history =
    'commit 2021; git branch old; commit 2022; git checkout -b new; commit 2023; git checkout main';
  const script = `git init -b main; git remote add origin ${SHOP}; touch compose.yaml; git add .; ${history}`;
  repository = (await checkout(script, directory))?.repository;
  running = { ...EMPTY, number: 6, ...(await provenance({ 'compose.yaml': '' })) };
});
afterAll(() => rmSync(root, { recursive: true }));

it.each([
  ['a shallow clone over HTTPS', 'clone new https://git.test/Acme/shop --depth=1', 'own'],
  ['a clone through an SSH alias', 'clone old work:acme/shop', 'own'],
  ['a clone of a clone', 'clone old /home/shop', 'own'],
  ['a rewritten history', `git init; commit 2024; git remote add origin ${SHOP}`, 'own'],
  ['a renamed or copied repository', 'clone new git@git.test:acme/store', 'unproven'],
  ['an exported archive', 'true', 'unproven'],
  ['another repository', 'git init; commit 2024', 'foreign'],
  ['its namesake on another host', 'git init; commit 2024; git remote add origin other:acme/shop', 'foreign'],
  ['another clone of a template', 'clone old git@git.test:acme/blog; commit 2024', 'foreign'],
  ['a shallow clone of another repository', 'clone new git@git.test:acme/blog --depth=1', 'foreign'],
])('ownership for %s', async (_, script, ownership) => {
  expect(
    await readOwnership(await checkout(script), {
      app: { isProtected: false, repository },
      releases: [running],
    }),
  ).toBe(ownership);
});

it.each([
  [`clone new ${SHOP}`, 'own'],
  [`clone new ${SHOP} --depth=1`, 'unproven'],
  ['git init; commit 2024', 'unproven'],
])('ownership of an app from Rollcall 0.1 after `%s`', async (script, ownership) => {
  const releases = [{ ...EMPTY, commit: `${running.commit}+` }];
  expect(await readOwnership(await checkout(script), { app: { isProtected: false }, releases })).toBe(
    ownership,
  );
});

it.each([
  [`clone main ${SHOP}`, []],
  [`clone new ${SHOP}`, []],
  [`clone new ${SHOP} --depth=1`, []],
  [`clone main ${SHOP}; git checkout HEAD~`, ['is older than release 6']],
  [`clone old ${SHOP} --depth=1`, ['is older than release 6']],
  [`clone old ${SHOP}; commit 2024`, ['does not contain release 6']],
  [`clone main ${SHOP}; git checkout HEAD~; commit 2024`, ['does not contain release 6']],
  ['true', ['is not a checkout']],
])('the commit after `%s`', async (script, texts) => {
  const risks = await commitRisks(await checkout(script), running);
  expect(risks.map(({ text }) => text)).toEqual(texts.map((text) => expect.stringContaining(text)));
});

it('marks an untracked override file until that text is deployed, and a file that is forgotten', async () => {
  const withOverride = (text: string) => provenance({ 'compose.yaml': '', 'compose.override.yaml': text });
  const debug = { ...EMPTY, number: 7, ...(await withOverride('DEBUG')) };
  const untracked = [{ text: expect.stringContaining('not in Git') }];
  expect(debug.commit).toBe(`${running.commit}+`);
  expect(fileRisks(debug, undefined)).toMatchObject(untracked);
  expect(fileRisks(debug, debug)).toEqual([]);
  expect(fileRisks(await withOverride('other'), debug)).toMatchObject(untracked);
  expect(fileRisks(running, debug)).toMatchObject([
    {
      text: 'this deploy reads compose.yaml, but release 7 was deployed from compose.yaml, compose.override.yaml',
    },
  ]);
});
