import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseComposeContent } from './compose-services.ts';

const parseService = (web: object) => parseComposeContent({ services: { web } })?.services['web'];

it('keeps the rest of a service, whatever value one key has', () => {
  const key = fc.constantFrom('build', 'ports', 'expose', 'depends_on', 'profiles', 'x-rollcall');
  fc.assert(
    fc.property(key, fc.jsonValue(), (name, value) => {
      expect(parseService({ image: 'shop', [name]: value })?.image).toBe('shop');
    }),
  );
});
