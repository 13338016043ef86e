import fc from 'fast-check';
import { expect, it } from 'vitest';
import { urlOf } from './address-text.ts';

it('completes an address that lacks its scheme or its host', () => {
  const host = fc.stringMatching(/^[a-z]{1,8}\.example(:8[0-9]{3})?$/);
  const property = fc.property(host, fc.stringMatching(/^(\/[\w-]{1,6}){1,3}$/), (name, path) => {
    expect(urlOf(`https://${name}${path}`)?.href).toBe(`https://${name}${path}`);
    expect(urlOf(name + path)?.href).toBe(`http://${name}${path}`);
    expect(urlOf(path)?.href).toBe(`http://localhost${path}`);
    expect(urlOf(`${name}:port${path}`)).toBeUndefined();
  });
  fc.assert(property);
});
