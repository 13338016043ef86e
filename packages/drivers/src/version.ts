import { createRequire } from 'node:module';

/** The subpath import also works from the bundle, which is in a different directory than the sources. */
const manifest = createRequire(import.meta.url)('#package.json') as { version: string };

/** This command's version, which all packages and images of a release share. */
export const VERSION = manifest.version;
