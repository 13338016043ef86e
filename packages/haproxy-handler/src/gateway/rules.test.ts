import { expect, it } from 'vitest';
import { withPortHolders } from '../configuration/held-binds.ts';
import { misdirectedRules } from './misdirected.ts';
import { withSessionRules } from './session-rules.ts';

function linked(...lines: string[]): string {
  const holders = [80, 443].map((port) => ({ port, socket: '/link', stamp: 1 }));
  const link = { holders, hosts: { text: 'own a.test\nother *\n', stamp: 1 }, ownsHttpsPort: false };
  return withPortHolders(`${lines.join('\n')}\n`, [80, 443], { direct: [], link });
}

it('rejects other hosts where TLS is decrypted, also behind a frontend that routes by SNI', () => {
  const text = linked(
    'frontend sni',
    'bind :443',
    'frontend own',
    'bind abns@rollcall-tls-443 ssl crt a',
    'frontend admin',
    'bind :8443 ssl crt a',
  );
  const rejecting = text.split('frontend ').filter((section) => section.includes('status 421'));
  expect(rejecting).toEqual([expect.stringMatching(/^own\n/)]);
});

it("does so before the template's HTTP rules, and outside of its conditions", () => {
  const text = linked(
    'frontend own',
    'bind :443 ssl crt a',
    '.if 0',
    'tcp-request content accept',
    '.endif',
    'http-request allow',
  );
  expect(text).toMatch(/content accept\n\.endif\n.*status 421.*http-request allow/s);
});

it('a linked port that the template does not bind rejects its clients', () => {
  expect(linked('backend web')).toMatch(
    /frontend rollcall:unused-443\n.*LINK_443_UNIX.*tcp-request session reject/s,
  );
});

it('leaves the connection rules of other ports alone', () => {
  expect(linked('frontend db', 'bind :5432', 'tcp-request connection reject if bad')).toContain(
    'connection reject if bad',
  );
});

const ACCEPTED = '{ var(sess.rollcall_accepted) -m found }';

it.each([
  ['reject', `reject unless ${ACCEPTED}`],
  ['reject unless a b # if c', `reject unless a b || ${ACCEPTED}`],
  ['reject if a || b\r', `reject if !${ACCEPTED} a || !${ACCEPTED} b`],
])('the connection rule `%s` is still skipped after an `accept`', (rule, expected) => {
  const text = withSessionRules(`tcp-request connection accept if ok\n\ttcp-request connection ${rule}`);
  expect(text.split('\n')[1]).toBe(`  tcp-request session ${expected}`);
});

it('only host names from the list reach the configuration', () => {
  expect(misdirectedRules('own -f\nown a b\nown "$HOME"\nother *\n')).toEqual(misdirectedRules('other *\n'));
});
