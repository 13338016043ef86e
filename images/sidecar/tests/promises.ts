import type { Promises } from '../../base/tests/promised.ts';

export default {
  atMostMb: 220,
  // There is no app alongside this sidecar, so it checks the port of its own Serf agent.
  env: { ROLLCALL_PORT: '7946' },
  // One check may time out on a busy machine. A second one in a row logs a different warning.
  expectedWarnings: /the app failed a health check/,
} satisfies Promises;
