import type { HostLine } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { certificatesTable, trustNote } from './certificates.ts';

const now = new Date('2026-03-01T12:00:00Z');
const trusted = { issuer: "Let's Encrypt", isLocal: false, expiresAt: '2026-05-30T13:00:00Z' };
const local = { issuer: 'Rollcall local CA', isLocal: true, expiresAt: '2027-03-01T12:00:00Z' };

const hosts: HostLine[] = [
  {
    host: 'a.org',
    seenBy: { ha: { host: 'a.org', certificate: trusted }, ha2: { host: 'a.org', certificate: trusted } },
  },
  { host: 'b.org', seenBy: { ha: { host: 'b.org', problem: 'b.org points to 203.0.113.9, not here' } } },
  {
    host: 'c.org',
    seenBy: {
      ha: {
        host: 'c.org',
        certificate: { ...trusted, expiresAt: '2026-03-01T00:00:00Z' },
        problem: 'The CA reports: no',
        nextTryAt: '2026-03-01T12:09:30Z',
      },
      ha2: null,
    },
  },
  { host: 'localhost', seenBy: { ha: { host: 'localhost', certificate: local } } },
];

it('is printed like this', () => {
  expect(String(certificatesTable(hosts, now))).toBe(`HOST       HTTPS
b.org      no certificate yet; b.org points to 203.0.113.9, not here
c.org      at ha: Let's Encrypt, expired; The CA reports: no; next attempt in 10 min; at ha2: unknown
a.org      Let's Encrypt, 90 days left
localhost  Rollcall local CA, 365 days left
`);
  expect(String(certificatesTable([], now))).toBe('');
});

it('says how to trust certificates of the balancer itself', () => {
  expect(String(trustNote({ hosts }, (_, text) => text))).toContain(
    'rollcall exec ha -- cat /run/rollcall/local-ca.pem > local-ca.pem`',
  );
  expect(String(trustNote({ hosts: hosts.slice(0, 3) }, (_, text) => text))).toBe('');
});

it('shows the certificate for the other key type', () => {
  const alternative = { keyType: 'RSA', issuer: 'DigiCert', expiresAt: '2026-03-11T13:00:00Z' };
  const seenBy = { ha: { host: 'a.org', certificate: trusted, alternative } };
  expect(String(certificatesTable([{ host: 'a.org', seenBy }], now))).toContain(
    "Let's Encrypt, 90 days left; RSA: DigiCert, 10 days left",
  );
});

it('abbreviates many hosts, with problems first', () => {
  const many = Array.from({ length: 1500 }, (_, index) => {
    const host = `h${index}.test`;
    return { host, seenBy: { ha: { host, certificate: local } } };
  });
  const lines = String(certificatesTable([...many, ...hosts], now))
    .trimEnd()
    .split('\n');
  expect(lines).toHaveLength(22);
  expect(lines[1]).toMatch(/^b\.org/);
  expect(lines.at(-1)).toBe('and 1484 more (`rollcall ps --json` lists all)');
  expect(String(trustNote({ hosts: many }, (_, text) => text))).toMatch(
    /^.+\n.+h4\.test and 1495 more: .+\n$/,
  );
});
