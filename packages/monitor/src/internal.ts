/** For Rollcall's own packages. These names may change in any version. */

export { containersOf } from './protocol.ts';
