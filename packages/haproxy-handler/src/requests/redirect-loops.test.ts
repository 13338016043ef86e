import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseRedirectLoop, RedirectLoops } from './redirect-loops.ts';

it('reports a host after five redirects, for five minutes', () => {
  let now = 0;
  const loops = new RedirectLoops(() => now);
  for (const name of 'aaaabcd') loops.add(`${name}.example`);
  expect(loops.problem).toBeUndefined();
  loops.add('a.example');
  now = 299_999;
  expect(loops.problem).toMatch(/^a\.example seems to be in a redirect loop/);
  now += 1;
  expect(loops.problem).toBeUndefined();
});

it("accepts a host name, and none of a client's other text", () => {
  fc.assert(
    fc.property(fc.domain(), fc.constantFrom(' ', '\u001b', '/', '<'), fc.string(), (host, mark, text) => {
      fc.pre(host.length <= 253);
      expect(parseRedirectLoop(`redirect-loop ${host}`)).toBe(host);
      expect(parseRedirectLoop(`redirect-loop ${host}${mark}${text}`)).toBeUndefined();
    }),
  );
});
