/** For Rollcall's own packages. These names may change in any version. */

export { expandWord, instructionsOf } from './dockerfile.ts';
