import fc from 'fast-check';
import { expect, it } from 'vitest';
import { sitesFor, splitRoute } from './routing.ts';

const host = fc.stringMatching(/^[a-z]{1,5}(\.[a-z]{1,5}){0,3}$/);

it('any HTTP route splits into its site and its path', () => {
  const sites = fc.oneof(
    fc.constant(''),
    host,
    host.map((name) => `*.${name}`),
  );
  fc.assert(
    fc.property(sites, fc.stringMatching(/^(\/[a-z:@-]{1,5}){0,3}$/), (site, path) => {
      expect(splitRoute(`${site}${path}` || '/')).toEqual({ site, path: `${path}/` });
    }),
  );
});

it('a subdomain has its own site, then the wildcard of its parent, then the fallbacks of its parent', () => {
  fc.assert(
    fc.property(host, fc.constantFrom('', '.'), (parent, dot) => {
      const fallbacks = sitesFor(parent).slice(1);
      expect(sitesFor(`WWW.${parent}${dot}`)).toEqual([`www.${parent}`, `*.${parent}`, ...fallbacks]);
      expect(fallbacks.at(-1)).toBe('');
    }),
  );
});
