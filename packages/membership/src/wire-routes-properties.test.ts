import fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatServiceRoutes, parseServiceRoutes } from './wire-routes.ts';

const routes = fc.uniqueArray(
  fc.record({
    route: fc.stringMatching(/^((\*\.)?[a-z]{1,8}\.example)?\/[a-z]{1,8}$/),
    since: fc.integer({ min: 0, max: 36 ** 9 - 1 }),
  }),
  { minLength: 1, selector: ({ route }) => route },
);

it('routes and their times survive a round trip', () => {
  fc.assert(
    fc.property(routes, (list) => {
      expect(parseServiceRoutes(formatServiceRoutes(list))).toEqual(list);
    }),
  );
});

it('one repeated, malformed or TCP route invalidates a list of HTTP routes', () => {
  fc.assert(
    fc.property(routes, (list) => {
      for (const extra of [formatServiceRoutes(list.slice(0, 1)), '', '/no-time', '0:tcp:5432'])
        expect(parseServiceRoutes(`${formatServiceRoutes(list)},${extra}`)).toBeUndefined();
    }),
  );
});
