import { keyOf, type Server } from '../server.ts';
import { type Environment, wordsOf } from './words.ts';

/**
 * Returns a server's address, the `default-server` options that apply to it, and its own options; undefined
 * if it has no `server` line. HAProxy reads options in this order, and the last occurrence wins.
 *
 * @param environment the variables that HAProxy expands inside double quotes
 */
export function serverWords(
  configuration: string,
  server: Pick<Server, 'backend' | 'name'>,
  environment: Environment = process.env,
): string[] | undefined {
  /** The `default-server` options of each named `defaults` section. */
  const named = new Map<string, string[]>();
  let lastDefaults: string[] = [];
  let section = '';
  let defaults: string[] = [];
  for (const line of configuration.split('\n')) {
    const [keyword = '', name = '', ...words] = wordsOf(line, environment);
    if (SECTIONS.has(keyword)) {
      section = keyword === 'backend' || keyword === 'listen' ? name : '';
      const from = [name, ...words].indexOf('from');
      const parent = from < 0 ? undefined : named.get([name, ...words][from + 1] ?? '');
      // Without `from`, a `defaults` section starts empty, and other sections inherit the last `defaults`.
      defaults = [...(parent ?? (keyword === 'defaults' ? [] : lastDefaults))];
      if (keyword !== 'defaults') continue;
      lastDefaults = defaults;
      if (name !== 'from') named.set(name, defaults);
    } else if (keyword === 'default-server') {
      defaults.push(...[name, ...words].filter((word) => word !== ''));
    } else if (keyword === 'server' && keyOf({ backend: section, name }) === keyOf(server)) {
      const [place = '', ...own] = words;
      return [place, ...defaults, ...own];
    }
  }
  return undefined;
}

/** The kinds of section that may hold servers, or defaults for them. */
const SECTIONS: ReadonlySet<string> = new Set(['global', 'defaults', 'frontend', 'backend', 'listen']);
