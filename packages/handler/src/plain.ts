import type { Role } from './role.ts';
import { settings } from './settings.ts';

/**
 * Generates the file with which `/init` recognizes a configuration that is certainly valid, so that it can
 * start the app alongside the handler instead of after it. The first line is a POSIX extended regular
 * expression that each of the node's variables must match as `NAME=VALUE`. The other lines list the services
 * to start early.
 *
 * Only backends start services early, because clients are waiting for their apps.
 */
export function plainConfiguration({ backendTags, variables, services }: Role): string {
  const allowed = Object.values({ ...settings, ...variables }).flatMap(({ name, plain }) =>
    plain === undefined ? [] : `${name}=(${plain})`,
  );
  const names = backendTags ? services.map(({ name }) => name) : [];
  return [`^(${allowed.join('|')})$`, ...names].map((line) => `${line}\n`).join('');
}
