import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import dns from 'dns-packet';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { silentLog } from '../examples.ts';
import { DnsChallengeServer } from './dns-server.ts';
import { respond } from './dns-zone.ts';

const ZONE = '_acme-challenge.example.com';

const probe = createSocket('udp6').bind(0);
await once(probe, 'listening');
const { port } = probe.address();
await once(probe.close(), 'close');

const hasDomain = (domain: string) => domain === 'example.com';
const server = new DnsChallengeServer({ thumbprint: 'x', hasDomain, log: silentLog, port });
const resolver = new Resolver({ timeout: 5_000, tries: 5 });
resolver.setServers([`127.0.0.1:${port}`]);
afterAll(() => server.close());

const texts = async (name: string) => (await resolver.resolveTxt(name)).flat().sort();

it('serves its marker and each challenge once', async () => {
  expect(await texts(ZONE)).toEqual(['rollcall x']);
  server.present({ domain: 'example.com', value: 'digest' });
  server.present({ domain: 'example.com', value: 'digest' });
  expect(await texts(ZONE.toUpperCase())).toEqual(['digest', 'rollcall x']);
});

it('has the SOA and NS records of a zone', async () => {
  expect(await resolver.resolveSoa(ZONE)).toMatchObject({ nsname: 'acme-ns.example.com', minttl: 0 });
  expect(await resolver.resolveNs(ZONE)).toEqual(['acme-ns.example.com']);
});

it('distinguishes other zones, other names and other types', async () => {
  await expect(texts('_acme-challenge.other.com')).rejects.toMatchObject({ code: 'EREFUSED' });
  await expect(resolver.resolve4('example.com')).rejects.toMatchObject({ code: 'EREFUSED' });
  await expect(texts(`a.${ZONE}`)).rejects.toMatchObject({ code: 'ENOTFOUND' });
  await expect(resolver.resolve4(ZONE)).rejects.toMatchObject({ code: 'ENODATA' });
});

it('a resolver gets a response that is too large for UDP over TCP', async () => {
  const values = Array.from({ length: 40 }, (_, index) => String(index).padEnd(43, 'x'));
  for (const value of values) server.present({ domain: 'example.com', value });
  expect(await texts(ZONE)).toEqual(expect.arrayContaining(values));
});

it('a UDP response is truncated exactly when it exceeds the size that the client accepts', () => {
  const size = fc.option(fc.constantFrom(512, 900, 1232, 4096), { nil: undefined, freq: 2 });
  fc.assert(
    fc.property(fc.nat(20), size, fc.nat(65_535), (count, udpPayloadSize, id) => {
      const additionals = udpPayloadSize ? [{ type: 'OPT', name: '.', udpPayloadSize } as dns.OptAnswer] : [];
      const query = dns.encode({ type: 'query', id, questions: [{ name: ZONE, type: 'TXT' }], additionals });
      const lookUp = () => Array.from({ length: count }, () => 'x'.repeat(43));
      const [udp = Buffer.of(), tcp = Buffer.of()] = [
        respond(query, 'udp', lookUp),
        respond(query, 'tcp', lookUp),
      ];
      const limit = Math.min(udpPayloadSize ?? 512, 1232);
      expect(dns.decode(tcp).answers).toHaveLength(count);
      expect(dns.decode(udp)).toMatchObject({ id, flag_aa: true, flag_tc: tcp.length > limit });
      expect(udp.length).toBeLessThanOrEqual(limit);
    }),
  );
});

it('keeps running after malformed messages over UDP and TCP', async () => {
  const socket = createSocket('udp4');
  const garbage = fc.sample(fc.uint8Array({ minLength: 1, maxLength: 60 }), { numRuns: 100 });
  for (const bytes of garbage) socket.send(bytes, port, '127.0.0.1');
  const stream = connect(port, '127.0.0.1');
  stream.write(Buffer.of(0, 3, 1, 2, 3));
  await once(stream.resume(), 'close');
  expect(await texts(ZONE)).toContain('rollcall x');
  socket.close();
});
