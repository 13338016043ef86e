import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { digestOf, formatDetails, parseDetails } from './details.ts';
import { type BackendTags, detailsOf, encodeTags, parseTags, routesOf } from './tags.ts';

const backend: BackendTags = {
  role: 'backend',
  boot: '0123456789ab',
  service: 'shop',
  port: 3000,
  state: 'ready',
  weight: 100,
  check: { by: 'tcp' },
  identityPort: 7846,
};
const routes = (...names: string[]) => names.map((route, index) => ({ route, since: index }));
const many = routes(...Array.from({ length: 500 }, (_, index) => `customer-${index}.example`));

describe('details', () => {
  it('are what a node of an earlier release does not know, or has no room for', () => {
    expect(detailsOf({ ...backend, claims: routes('/', 'tcp:5432') })).toBeUndefined();
    expect(detailsOf({ role: 'balancer', boot: 'b1' })).toBeUndefined();
    for (const more of [
      { claims: many },
      { claims: routes('*.example.com') },
      { claims: routes('tls:db.example.com:5432') },
      { claims: routes('/api'), settings: 'max-body=10MB' },
    ]) {
      const text = detailsOf({ ...backend, ...more }) ?? '';
      expect(parseDetails(text)).toEqual(more);
      expect(encodeTags({ ...backend, ...more })['more']).toBe(digestOf(text));
    }
  });

  it('leave as many routes in the tags as fit, and as an earlier release knows', () => {
    const raw = encodeTags({ ...backend, claims: [...routes('*.example.com'), ...many] });
    expect(raw['rt']).toMatch(/^0:customer-0\.example,1:customer-1\.example,/);
    expect(encodeTags({ ...backend, claims: routes('*.example.com') })['rt']).toBe('0:none.invalid');
    const open = { ...backend, claims: routes('/') };
    expect(encodeTags({ ...open, settings: 'sticky=off', isUnguarded: true })['rt']).toBe('0:/');
    expect(encodeTags({ ...open, settings: 'allow-from=::1' })['rt']).toBe('0:none.invalid');
    expect(parseTags(raw)).toMatchObject({ tags: { details: raw['more'], identityPort: 7846 } });
  });

  it.each([{}, { claims: [] }])('hide the default route of a guarded service with %j', (none) => {
    const guarded = { ...backend, ...none, settings: 'allow-from=::1' };
    expect(encodeTags(guarded)['rt']).toBe('0:none.invalid');
    // Balancers that fetch the details replace the placeholder with these routes.
    expect(parseDetails(detailsOf(guarded) ?? '')).toEqual({
      claims: routesOf({}),
      settings: guarded.settings,
    });
    expect(encodeTags({ ...guarded, settings: 'sticky=off', isUnguarded: true })['rt']).toBe('0:/');
  });

  it('have a limit', () => {
    expect(() => encodeTags({ ...backend, settings: 'x'.repeat(262_144) })).toThrow(
      /routes and settings of shop take 262\d+ bytes, but the limit is 262144/,
    );
  });

  it('are read as they were written, whatever settings have', () => {
    const claims = fc
      .array(fc.nat(), { minLength: 1, maxLength: 5 })
      .map((times) => times.map((since, index) => ({ route: `h${index}.example`, since })));
    fc.assert(
      fc.property(fc.record({ claims, settings: fc.string({ unit: 'binary' }) }), (details) => {
        const text = formatDetails(details);
        expect(text).not.toContain('\n');
        expect(parseDetails(text)).toEqual(details);
      }),
    );
  });

  it('are rejected or read back unchanged after any character is replaced', () => {
    const valid = formatDetails({
      claims: [{ route: 'shop.example/api', since: 1e12 }],
      settings: 'timeout=5',
    });
    const outcomes = { accepted: 0, rejected: 0 };
    fc.assert(
      fc.property(fc.nat(valid.length - 1), fc.string({ maxLength: 1 }), (at, character) => {
        const details = parseDetails(valid.slice(0, at) + character + valid.slice(at + 1));
        outcomes[details ? 'accepted' : 'rejected'] += 1;
        if (details) expect(parseDetails(formatDetails(details))).toEqual(details);
      }),
      { numRuns: 300 },
    );
    expect(Math.min(outcomes.accepted, outcomes.rejected)).toBeGreaterThan(50);
  });
});
