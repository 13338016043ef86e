import type { Change } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { planText } from './plan-text.ts';

it.each([
  [{ bind: '127.0.0.1', http: 8080, stats: 1936 }, 'publishes 8080, 1936 on 127.0.0.1'],
  [
    { bind: '0.0.0.0', http: 80, https: 443, tcp: { 5432: 5433 }, stats: 1936, statsBind: '127.0.0.1' },
    'publishes 80, 443, 5433 on 0.0.0.0; publishes 1936 on 127.0.0.1',
  ],
])('shows the host ports of a new balancer: %j', (published, ports) => {
  const spec = { image: 'ha', env: {}, published };
  const changes: Change[] = [{ kind: 'balancer', node: 'ha', action: 'create', reasons: [], spec }];
  expect(planText('Plan', { changes, desired: {} }, (_color, text) => text)).toBe(
    `Plan\n  create  ha  balancer; ${ports}\n`,
  );
});
