import type { Promises } from './promised.ts';

export default {
  atMostMb: 220,
  services: ['handler', 'serf'],
  // The agent sometimes logs a warning about its own shutdown.
  expectedWarnings: /^serf: .*\[WARN\] agent: Serf shutdown detected, quitting$/,
} satisfies Promises;
