import type { Role } from './role.ts';
import { settings } from './settings.ts';

/**
 * By this file `/init` knows a configuration that is valid beyond doubt, and starts the app alongside the handler instead of
 * after it. The first line is a regular expression (POSIX, extended) that each variable of the node has to match, as
 * `NAME=VALUE`; the others name the services that then start at once.
 *
 * Only a backend has any, as clients wait for its app.
 */
export function plainConfiguration({ backendTags, variables, services }: Role): string {
  const allowed = Object.values({ ...settings, ...variables }).flatMap(({ name, plain }) =>
    plain === undefined ? [] : `${name}=(${plain})`,
  );
  const names = backendTags ? services.map(({ name }) => name) : [];
  return [`^(${allowed.join('|')})$`, ...names].map((line) => `${line}\n`).join('');
}
