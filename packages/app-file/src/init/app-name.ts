import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isClusterName } from '@rollcall/deploy';

const GENERIC =
  /^\.?((docker|compose|deploy(ment)?|infra(structure)?|ops|contrib|example|prod(uction)?)s?[-_]?)+$/i;

/** The name that Compose derives (`NormalizeProjectName` in compose-go); undefined if no cluster can have it. */
export function projectName(directory: string): string | undefined {
  const name = basename(directory)
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '');
  return isClusterName(name) ? name : undefined;
}

/** Every repository's `docker` directory would otherwise be the same app. `docker/blog` may be one of several. */
export function appName(directory: string): string | undefined {
  const ancestors = [directory];
  for (let each = directory; dirname(each) !== each; each = dirname(each)) ancestors.push(dirname(each));
  const depth = ancestors.findIndex((each) => existsSync(join(each, '.git')));
  const [own = '', ...parents] = ancestors.slice(0, depth < 0 ? 2 : depth + 1).map((each) => basename(each));
  const top = parents.pop() ?? own;
  if (GENERIC.test(own)) return projectName(parents.find((each) => !GENERIC.test(each)) ?? top);
  return parents.some((each) => GENERIC.test(each))
    ? (projectName(`${top}-${own}`) ?? projectName(top))
    : projectName(own);
}
