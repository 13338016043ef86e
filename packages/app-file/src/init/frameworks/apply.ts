/** Writes what a framework needs into a Compose file, and lists the rest for the user. */

import { posix } from 'node:path';
import { isBelow, msg, suggest, type Text } from '@rollcall/deploy';
import { EXTENSION } from '../../file/extension.ts';
import type { Draft } from '../draft.ts';
import type { Service } from '../services.ts';
import { scalarText } from '../yaml-text.ts';
import type { Recognized } from './recognize.ts';

/** The needs that a service does not meet yet. */
function unmet({ root, data, environment = {}, secrets = {} }: Recognized, { mounts, variables }: Service) {
  // A mount of the whole app is for development.
  const lasting = mounts.filter(({ target }) => !isBelow(`${root}/`, target));
  const paths = data.filter((path) => !lasting.some(({ target }) => isBelow(`${path}/`, target)));
  // Such a variable leads the app to its volume, so it replaces another value.
  const isData = (value: string) => paths.some((path) => value.includes(`${path}/`));
  return {
    paths,
    environment: pairs(environment).filter(
      ([name, value]) => !variables[name] || (isData(value) && variables[name] !== value),
    ),
    secrets: pairs(secrets).filter(([name]) => !variables[name]),
  };
}

/**
 * Call it for a service that becomes nodes.
 *
 * @param isNew whether `init` creates the file. In another, variables and volumes would also change `docker compose up`,
 *   and may hide data that the app already has.
 */
export function applyFramework(draft: Draft, service: Service, framework: Recognized, isNew: boolean): void {
  const { name, check, migration } = framework;
  const set = (path: readonly string[], value: string) =>
    draft.set(['services', service.name, ...path], value, `for ${name}`);
  const { paths, environment } = unmet(framework, service);
  const needsHost = environment.some(([variable]) => variable === 'ROLLCALL_CHECK_HOST');
  if (check && !service['healthcheck'] && (isNew || !needsHost)) set([EXTENSION, 'check'], scalarText(check));
  if (migration) set([EXTENSION, 'before-deploy'], scalarText(migration));
  if (!isNew) return;
  for (const [variable, value] of environment) set(['environment', variable], scalarText(value));
  for (const [variable] of pairs(framework.secrets))
    set(['environment', variable], scalarText(`\${${variable}:?}`));
  const names = paths
    .map((path) => posix.basename(path))
    .map((each, index, all) => (all.indexOf(each) < index ? `${each}${index}` : each));
  if (paths.length > 0)
    set(['volumes'], `[${paths.map((path, index) => scalarText(`${names[index]}:${path}`)).join(', ')}]`);
  for (const volume of names) draft.set(['volumes', volume], '{}');
}

/**
 * @param isNew as for `applyFramework`
 * @param isShared whether production would take its variables from `.env`, as development does
 */
export function frameworkTasks(
  service: Service,
  framework: Recognized,
  { isNew, isShared }: Record<'isNew' | 'isShared', boolean>,
): Text[] {
  const { name } = service;
  const { paths, environment, secrets } = unmet(framework, service);
  const inFile = [
    ...paths.map(
      (path) => `Mount a named volume at ${path} in ${name}, or each deploy loses the files there.`,
    ),
    ...environment.map(([variable, value]) => `Set ${variable}=${value} for ${name}.`),
    ...secrets.flatMap(([variable]) =>
      variable in service.variables || service['env_file']
        ? []
        : `Set ${variable}=\${${variable}} for ${name}.`,
    ),
  ];
  return [
    ...(isNew ? [] : inFile),
    ...(framework.edits ?? []).flatMap((each) => each || []),
    ...(isShared
      ? [
          msg`A deploy would use the development values in .env. Write production's to a file, and run ${suggest('secrets import FILE')}.`,
        ]
      : []),
    ...(isShared ? pairs(framework.secrets) : secrets).map(
      ([variable, source]) =>
        msg`${name} needs ${variable}: run ${suggest(`secrets set ${variable}`)}, and enter ${source}.`,
    ),
  ];
}

function pairs(values: Recognized['secrets'] = {}) {
  return Object.entries(values).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
}
