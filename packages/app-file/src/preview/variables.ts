/** Decides which of production's variables a preview sees. */

import { EXTENSION, extensionOf } from '../file/extension.ts';
import type { Included } from '../file/layers.ts';
import type { Project } from '../file/project.ts';
import { hiddenVariables, referencesIn } from '../file/shell-variables.ts';
import { isMapping, type Mapping, mappingAt } from '../file/values.ts';
import { readEnvFile } from '../file/variables.ts';

/** Removes the keys that a preview does not have, and whose values are secrets. */
export function withoutProductionKeys(document: unknown): Mapping {
  const entries = Object.entries(mappingAt(document)).map(([name, value]) => {
    if (name.toLowerCase() !== EXTENSION || !isMapping(value)) return [name, value];
    return [
      name,
      Object.fromEntries(Object.entries(value).filter(([key]) => !/^(backup|notify)$/i.test(key))),
    ];
  });
  return Object.fromEntries(entries);
}

/** Compose still interpolates those keys, so each variable that only they use needs some value. */
export function placeholders(documents: readonly Mapping[], envFile: string): Record<string, string> {
  const needed = hiddenVariables(documents.map(withoutProductionKeys), envFile);
  const hidden = hiddenVariables(documents, envFile).filter((name) => !needed.includes(name));
  const unused = referencesIn(JSON.stringify(documents)).filter((name) => hidden.includes(name));
  return Object.fromEntries(unused.map((name) => [name, 'unused']));
}

/**
 * The variables that decide where an app runs: those in its name, its routes and the balancers' public settings.
 *
 * @param documents the Compose files as they are written
 */
export function placementVariables(documents: readonly Mapping[]): string[] {
  const values = documents.flatMap((document) => [
    document['name'],
    extensionOf(withoutProductionKeys(document)),
    ...Object.values(mappingAt(document['services'])).map((service) =>
      Object.entries(mappingAt(extensionOf(service))).filter(([key]) => key.toLowerCase() === 'route'),
    ),
  ]);
  const text = JSON.stringify(values, (key, value) => (/_(SECRET|EAB|KEY)$/.test(key) ? undefined : value));
  return [...new Set(['COMPOSE_PROFILES', ...referencesIn(text)])].filter(
    (name) => name !== 'COMPOSE_PROJECT_NAME',
  );
}

/** The variables that services use outside their `x-rollcall`, and that the preview's env file does not set. */
export function serviceVariables(documents: readonly Mapping[], envFile: string): string[] {
  const services = documents.map((document) => document['services']);
  const text = JSON.stringify({ services }, (key, value) =>
    key.toLowerCase() === EXTENSION ? undefined : value,
  );
  const assigned = hiddenVariables([], envFile);
  // The default of a preview's own variable only applies in production.
  const used = text.replace(/\$\{PREVIEW_(HOST|URL):?-[^}"\\]*/g, '');
  return hiddenVariables([JSON.parse(used)], envFile).filter((name) => !assigned.includes(name));
}

/** Compose always reads the env files of an included project, so empty values mask those that the preview does not set. */
export async function includedDefaults(
  included: readonly Included[],
  open: () => Promise<Project>,
): Promise<Record<string, string>> {
  const files = await Promise.all(included.flatMap(({ envFiles }) => envFiles).map(readEnvFile));
  const names = [...new Set(files.flatMap(Object.keys))].filter((name) => !/^(COMPOSE|DOCKER)_/.test(name));
  const own = names.length > 0 ? await (await open()).variables(names) : {};
  return Object.fromEntries(names.filter((name) => !(name in own)).map((name) => [name, '']));
}
