import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseRequestLine } from '../requests/request-line.ts';
import { countBuffered, NGINX_SERVER } from './streams.ts';

const line = (server: string, analyzers: string) =>
  `0x7f: proto=tcpv4 fe=clients be=b srv=${server} ts=00 rq[f=848000h,i=0,an=8000h,ax=] rp[f=80000000h,i=0,an=${analyzers}h,ax=]`;
const [WAITING, RESPONDING] = [line(NGINX_SERVER, '1400000'), line(NGINX_SERVER, '4000000')];

it("counts nginx's streams, and those among them without a response", () => {
  fc.assert(
    fc.property(
      fc.array(fc.oneof(fc.constantFrom(WAITING, RESPONDING, line('nginx', '1400000')), fc.string())),
      (lines) => {
        const count = (wanted: string) => lines.filter((each) => each === wanted).length;
        expect(countBuffered(lines.join('\n'))).toEqual({
          all: count(WAITING) + count(RESPONDING),
          pending: count(WAITING),
        });
      },
    ),
  );
});

it.each([
  [`${NGINX_SERVER}:s1`, 's1'],
  [NGINX_SERVER, ''],
  ['loop:nginx', 'nginx'],
])('the logged server %s is the node %j', (server, node) => {
  expect(parseRequestLine(`::1 GET /: 200 from web/${server} after 1 ms, 9 bytes, ----`)?.node).toBe(node);
});
