import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parsePlatform } from './platform.ts';

it('reads the platform of any version of Docker or Podman', () => {
  const suffix = fc.constantFrom('.0.1', '.10.24+dfsg1', '.0.0-rc.1');
  const property = fc.property(
    fc.integer({ min: 1, max: 120 }),
    suffix,
    fc.boolean(),
    fc.boolean(),
    (major, rest, isPodman, isRootless) => {
      const info = { SecurityOptions: ['name=seccomp', ...(isRootless ? ['name=rootless'] : [])] };
      const Components = [{ Name: isPodman ? 'Podman Engine' : 'Engine' }];
      expect(parsePlatform(info, { Version: `${major}${rest}`, Components })).toEqual({
        isDockerDesktop: false,
        isRootless,
        hasIpv6Nat: isPodman || major >= 27,
      });
    },
  );
  fc.assert(property);
});
