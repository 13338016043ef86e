import type { Promises } from '../../base/tests/promised.ts';

export default {
  atMostMb: 270,
  services: ['app'],
  // A backup needs a repository, and would exit.
  env: { ROLLCALL_COMMAND: 'sleep infinity' },
} satisfies Promises;
