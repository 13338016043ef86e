/** For Rollcall's own packages. These names may change in any version. */

export { HeadStart } from './images/head-start.ts';
