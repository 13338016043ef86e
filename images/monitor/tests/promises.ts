import type { Promises } from '../../base/tests/promised.ts';

export default { atMostMb: 220 } satisfies Promises;
