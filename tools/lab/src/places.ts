import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** Resolved by package name, because the bundle and the source are in different directories. */
export const TOOL = dirname(createRequire(import.meta.url).resolve('@rollcall/lab/package.json'));
export const WORKSPACE = join(TOOL, '../..');
export const REPORT_DIRECTORY = join(WORKSPACE, 'docs/lab');
/** The report is generated in a directory that git ignores. */
export const NEW_REPORT_DIRECTORY = join(WORKSPACE, '.rollcall/lab');
