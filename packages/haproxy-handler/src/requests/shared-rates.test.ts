import { expect, it } from 'vitest';
import { highestOf, parseRates, sumOf } from './shared-rates.ts';

it('reads the clients with high request rates', () => {
  const text = `# table: rollcall:rates, type: string, size:102400, used:2
0x7f2c50022a08: key=shop|10.0.0.1 use=0 exp=9990 shard=0 http_req_rate(10000)=55
0x7f2c50022a98: key=shop|fd00::1 use=1 exp=9990 shard=0 http_req_rate(10000)=7
`;
  expect(parseRates(text)).toEqual({ 'shop|10.0.0.1': 55, 'shop|fd00::1': 7 });
  expect(parseRates('Unknown table\n')).toEqual({});
});

it('shares only what counts towards the limit of its service', () => {
  const rates = { 'shop|1': 3, 'shop|2': 9, 'web|1': 9 };
  expect(highestOf(rates, (backend) => (backend === 'web' ? 50 : 5))).toEqual({ 'shop|2': 9 });
});

it('adds up what the other balancers have counted', () => {
  expect(sumOf([{ 'a|1': 2, 'b|1': 1 }, { 'a|1': 3 }, { 'a b\n': 9 }])).toEqual({ 'a|1': 5, 'b|1': 1 });
});
