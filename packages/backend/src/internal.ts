/** For Rollcall's own packages. These names may change in any version. */

export { BOOT_CHECK, BOOT_STATUSES, type BootCheck, formatBootCheck } from './boot-check.ts';
