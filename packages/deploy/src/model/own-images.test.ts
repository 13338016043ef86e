import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ownName } from './own-images.ts';

it("recognizes Rollcall's images as Docker and Podman list them, and no others", () => {
  const name = fc.stringMatching(/^[a-z0-9][a-z0-9-]{0,12}$/);
  const prefix = fc.constantFrom('', 'localhost/', 'docker.io/');
  const property = fc.property(name, prefix, fc.constantFrom('', ':latest'), (own, registry, tag) => {
    expect(ownName(`${registry}rollcall/${own}${tag}`)).toBe(own);
    for (const other of [`ghcr.io/rollcall/${own}${tag}`, `${registry}rollcall/${own}:2`, registry + own])
      expect(ownName(other)).toBeUndefined();
  });
  fc.assert(property);
});
