import type { Promises } from '../../base/tests/promised.ts';

export default {
  services: ['static'],
  // One check may time out on a busy machine. A second one in a row logs a different warning.
  expectedWarnings: /the app failed a health check/,
} satisfies Promises;
