/** Decides the mounts that `x-rollcall.mounts` does not list yet. Only `init` does this. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { serverName } from '@rollcall/deploy';
import * as v from 'valibot';
import { readBuild } from '../dockerfile/build-context.ts';
import { parseComposeContent } from '../file/compose-services.ts';
import { clusterExtension, EXTENSION, extensionOf } from '../file/extension.ts';
import {
  type Decision,
  type Decisions,
  decisionFor,
  isData,
  serverHome,
  sourceKey,
} from '../file/mount-keys.ts';
import { mappingAt } from '../file/values.ts';
import { git } from '../source/checkout.ts';
import { CONFIG_TARGET, classify, type SourceFacts } from './classify.ts';
import { isInImage } from './in-image.ts';
import { type LocalMount, localMounts, localPath, type MountProject, pathWithin } from './sources.ts';
import { listTree } from './tree.ts';

const PLACEHOLDER = /^\.(git)?(keep|ignore)$|^\.DS_Store$/;
const SQLITE = /(?<!Thumbs)\.(db|sqlite3?)$/;
const UPLOADS = /(^|\/)(uploads?|media)$/;
/** Deep enough for `public/wp-content/uploads`. */
const SEARCH_DEPTH = 3;

export interface NewDecisions {
  readonly mounts: Decisions;
  readonly directory: string | undefined;
  readonly warnings: readonly string[];
}

/** @param document the output of `docker compose config` */
export async function decideMounts(document: unknown, project: MountProject): Promise<NewDecisions> {
  const parsed = v.safeParse(clusterExtension, extensionOf(document) ?? null);
  if (!parsed.success) return { mounts: {}, directory: undefined, warnings: [] };
  const { mounts: known = {}, directory: knownDirectory, host = '' } = parsed.output;
  const all = await localMounts(document, project);
  const hasServer = serverName(host) !== undefined;
  const mounts: Decisions = {};
  const warnings: string[] = [];
  const open = all.filter(({ key, service }) => !decisionFor(known, key, service));
  for (const key of new Set(open.map((each) => each.key))) {
    const uses = all.filter((each) => each.key === key);
    const facts = await readFacts(key, project.directory);
    const kind = classify(facts, uses);
    const byService: Record<string, Decision> = { ...(known[key] as object) };
    for (const { service } of uses) {
      const own = uses.filter((each) => each.service === service);
      const isCode =
        kind === 'config' && facts.type === 'directory' && (await areInImage(own, document, project));
      byService[service] ??= isCode ? 'development' : kind;
    }
    const [first = kind, ...others] = new Set(Object.values(byService));
    mounts[key] = others.length > 0 || known[key] ? byService : first;
    if (
      kind === 'config' &&
      facts.type === 'directory' &&
      uses.some(({ isReadOnly, target }) => !isReadOnly && !CONFIG_TARGET.test(target))
    ) {
      if (Object.values(byService).includes('config'))
        warnings.push(
          `Files that the app writes in ${key} do not reach the next release. List any that must under ${EXTENSION}.mounts as data.`,
        );
      const listed = [...all.map((each) => each.key), ...Object.keys(known)];
      Object.assign(mounts, await dataInside(key, listed, project.directory, SEARCH_DEPTH));
    }
    if (kind === 'config' && facts.type === 'missing')
      warnings.push(`${key} does not exist yet. A deploy needs it.`);
    if (isData(kind) && hasServer && (facts.type === 'file' || facts.names.length > 0))
      warnings.push(
        `${key} is data, so its content is not uploaded. If it belongs to the release, make it config.`,
      );
  }
  shareUploads(mounts, all);
  if (!hasServer) return { mounts, directory: undefined, warnings };

  const directory = knownDirectory || `/srv/${mappingAt(document)['name']}`;
  const data = Object.entries({ ...known, ...mounts })
    .filter(([, value]) =>
      (typeof value === 'string' ? [value] : Object.values(value)).some((each) => each.startsWith('data')),
    )
    .map(([key]) => key);
  for (const key of data.filter((each) => each.startsWith('~')))
    mounts[key] = posix.join(serverHome(host) ?? directory, key.slice(1)) as Decision;
  if (knownDirectory || data.every((key) => key.startsWith('~')))
    return { mounts, directory: undefined, warnings };
  warnings.push(
    `The server keeps the app's data in ${directory}. If Compose already runs the app there, set ${EXTENSION}.directory to the directory of that Compose file.`,
  );
  return { mounts, directory, warnings };
}

async function readFacts(key: string, directory: string): Promise<SourceFacts> {
  const path = localPath(key, directory);
  let type: SourceFacts['type'];
  let names: string[] = [];
  try {
    type = (await stat(path)).isFile() ? 'file' : 'directory';
    if (type === 'directory') names = (await readdir(path)).filter((name) => !PLACEHOLDER.test(name));
  } catch (error) {
    type = (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'missing' : 'other';
  }
  const [tracked, ignored] = await Promise.all([
    git(directory, '--literal-pathspecs', 'ls-files', '--', path),
    // Git ignores this name if it ignores the directory, or everything in it.
    git(directory, 'check-ignore', '--', type === 'file' ? path : join(path, 'any-file')),
  ]);
  const tree = type === 'directory' ? listTree(path) : undefined;
  const { uid } = await stat(directory);
  const hasSources = tracked?.split('\n').some((each) => each && !PLACEHOLDER.test(posix.basename(each)));
  return {
    key,
    type,
    names,
    isTracked: Boolean(tracked),
    isIgnored: Boolean(ignored) && !hasSources,
    hasOtherOwner: typeof tree === 'object' && [...tree.values()].some((each) => each.uid !== uid),
    isTooLarge: typeof tree === 'string',
  };
}

/** @param mounts those of one service, which may run the image that another one builds */
async function areInImage(
  mounts: readonly LocalMount[],
  document: unknown,
  { directory }: MountProject,
): Promise<boolean> {
  const services = parseComposeContent(document)?.services ?? {};
  const own = services[mounts[0]?.service ?? ''];
  const build =
    own?.build ?? Object.values(services).find((each) => each.build && each.image === own?.image)?.build;
  const facts = build && (await readBuild(build, directory));
  return mounts.every((mount) => facts && isInImage(mount, localPath(build.context, directory), facts));
}

/** Finds the uploads and SQLite databases that an app keeps among its code. */
async function dataInside(
  parent: string,
  listed: readonly string[],
  directory: string,
  depth: number,
): Promise<Decisions> {
  const found: Decisions = {};
  for (const [name, isFile] of await entriesIn(localPath(parent, directory))) {
    const key = sourceKey(`${parent}/${name}`);
    if (listed.includes(key) || /^(\.|node_modules$|vendor$|venv$)/.test(name)) continue;
    if (isFile) {
      if (SQLITE.test(name) && !(await readFacts(key, directory)).isTracked) found[key] = 'data-file';
    } else if (UPLOADS.test(key) || /\/storage\/app$/.test(key)) {
      const { names, isIgnored, isTracked } = await readFacts(key, directory);
      if (isIgnored || names.length === 0 || (!isTracked && name === 'uploads')) found[key] = 'data';
    } else if (depth > 1) Object.assign(found, await dataInside(key, listed, directory, depth - 1));
  }
  return found;
}

/** Maps names to whether they are files. In a fresh clone, only the .gitignore shows where uploads go. */
async function entriesIn(path: string): Promise<Map<string, boolean>> {
  const ignored = await readFile(join(path, '.gitignore'), 'utf8').catch(() => '');
  const uploads = ignored
    .split('\n')
    .flatMap((line) => /^\/?((?:[\w-]+\/)*(?:uploads?|media))[/*]*$/.exec(line.trim())?.[1] ?? []);
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return new Map([
    ...uploads.map((name) => [name, false] as const),
    ...entries.map((each) => [each.name, !each.isDirectory()] as const),
  ]);
}

/** An app may write through `.:/app` what a web server mounts as `./media`. */
function shareUploads(mounts: Decisions, all: readonly LocalMount[]): void {
  for (const { key, path } of all.filter((each) => mounts[each.key] === 'data' && UPLOADS.test(each.key))) {
    const users = all.filter((each) => pathWithin(each.path, path) !== undefined);
    if (users.some((each) => decisionFor(mounts, each.key, each.service) === 'development'))
      mounts[key] = Object.fromEntries(users.map(({ service }) => [service, 'data']));
  }
}
