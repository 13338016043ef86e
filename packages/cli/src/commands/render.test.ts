import fc from 'fast-check';
import { expect, it } from 'vitest';
import { runUnlocked } from './test-host.ts';

const name = fc.stringMatching(/^[a-z]{2,6}[0-9]$/);
const port = fc.integer({ min: 2_000, max: 65_535 });
const RUNS = { numRuns: 20 };

it('--node accepts any address and port, and rejects a port that is too high', async () => {
  const address = fc.oneof(fc.ipV4(), fc.ipV6());
  const property = fc.asyncProperty(
    fc.option(name),
    name,
    address,
    port,
    async (service, node, ip, number) => {
      const given = `render --node ${service ? `${service}/` : ''}${node}=${ip.includes(':') ? `[${ip}]` : ip}`;
      expect(await runUnlocked(`${given}:${number}`)).toMatch(
        new RegExp(`server ${node} \\S*${ip}\\]?:${number}\\b`),
      );
      expect(await runUnlocked(`${given}:${number + 65_535}`)).toContain('[USAGE]');
    },
  );
  await fc.assert(property, RUNS);
});

it('--tcp accepts any service and port, and rejects a port that is too high', async () => {
  const property = fc.asyncProperty(name, port, async (service, number) => {
    expect(await runUnlocked(`render --tcp ${service}=${number}`)).toMatch(
      new RegExp(`bind \\S*:${number}\\b`),
    );
    expect(await runUnlocked(`render --tcp ${service}=${number + 65_535}`)).toContain('[USAGE]');
  });
  await fc.assert(property, RUNS);
});
