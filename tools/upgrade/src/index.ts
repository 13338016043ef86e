export { type Account, accountOf } from './account.ts';
export { earlierRelease, earlierReleaseAlongside, type Release } from './release.ts';
export { run } from './run.ts';
