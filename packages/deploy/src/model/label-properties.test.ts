import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseComposeOrigin } from './compose-origin.ts';
import { addressOf, parseAddresses } from './port-holders.ts';

it('held ports survive a round trip through their label', () => {
  const hostPort = fc.record({
    address: fc.oneof(fc.ipV4(), fc.ipV6(), fc.constant('::')),
    port: fc.integer({ min: 1, max: 65_535 }),
  });
  fc.assert(
    fc.property(fc.array(hostPort), (ports) => {
      expect(parseAddresses(ports.map(addressOf).join(','))).toEqual(ports);
    }),
  );
});

it("only a service's container has a Compose origin, whatever its other labels are", () => {
  fc.assert(
    fc.property(
      fc.string(),
      fc.string(),
      fc.dictionary(fc.string(), fc.string()),
      (project, service, others) => {
        const inherited = {
          ...others,
          'com.docker.compose.project': project,
          'com.docker.compose.service': service,
        };
        expect(parseComposeOrigin(inherited)).toBeUndefined();
        expect(parseComposeOrigin({ ...inherited, 'com.docker.compose.oneoff': 'True' })).toBeUndefined();
        expect(parseComposeOrigin({ ...inherited, 'com.docker.compose.oneoff': 'False' })).toEqual({
          project,
          service,
        });
      },
    ),
  );
});
