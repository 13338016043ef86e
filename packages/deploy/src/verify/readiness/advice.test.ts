import { expect, it } from 'vitest';
import { asFileKeys, badResponsesAdvice, notReadyAdvice } from './advice.ts';

it('advice for a service from an app file names keys instead of options', () => {
  const advice = notReadyAdvice(['responded with 403', 'ECONNREFUSED'], 60_000).map(asFileKeys).join('\n');
  expect(advice).toContain('environment.ROLLCALL_CHECK_HOST: shop.example.com');
  expect(advice).toContain('x-rollcall.check: /health');
  expect(advice).toContain('x-rollcall.port: 8000');
  expect(advice).not.toContain('-e ');
});

it('advice for bad responses names the check as the service defines it', () => {
  expect(badResponsesAdvice({ isFromFile: true })).toContain('set x-rollcall.check to');
  expect(badResponsesAdvice({})).toContain('set ROLLCALL_CHECK to');
});

it('a variable that advice only names becomes its key, if it has one', () => {
  expect(asFileKeys('Set ROLLCALL_CHECK or ROLLCALL_CHECK_HOST.')).toBe(
    'Set x-rollcall.check or ROLLCALL_CHECK_HOST.',
  );
});

it('proposes no value that is already set', () => {
  const env = { ROLLCALL_PORT: '8000', ROLLCALL_CHECK: '/health' };
  expect(notReadyAdvice(['responded with 404', 'ECONNREFUSED'], 3_600_000, env).join()).not.toMatch(
    /8000|health|3600/,
  );
});
