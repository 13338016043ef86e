import { DEFAULT_SERVICE } from './service-variables.ts';

/** The option to append to a command that a message suggests. It is empty for the default service. */
export function serviceFlag(name: string = DEFAULT_SERVICE): string {
  return name === DEFAULT_SERVICE ? '' : ` --service ${name}`;
}
