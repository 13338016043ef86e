/** For Rollcall's own packages. These names may change in any version. */

export { checkServer } from './app/check-server.ts';
export { withholdCredentials } from './app/withhold.ts';
export { deployedRepository, hasOtherRepository } from './backup/deployed.ts';
export { appFileSchema } from './file/json-schema.ts';
export { HeadStart } from './images/head-start.ts';
export { lostVariables } from './init/env-file.ts';
export { readDowntimes } from './init/init.ts';
export { findSecretsFile, type SecretsFile } from './init/secrets-file.ts';
export { keepDollarSigns } from './source/dollar-signs.ts';
export { EncryptedFile, isEncrypted } from './source/encrypted-file.ts';
export { EnvEntries, VARIABLE_NAME } from './source/env-entries.ts';
export { writePrivateFile } from './source/private-file.ts';
export { KEY_VARIABLE, keysFile, keysIn, storeKey } from './source/secret-keys.ts';
