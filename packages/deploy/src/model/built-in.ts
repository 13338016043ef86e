/** The services that Rollcall adds to an app. Like the balancers, they are not part of a release. */
import { createHash } from 'node:crypto';
import * as v from 'valibot';
import { serviceVariable } from './service-variables.ts';

export { isDump } from '@rollcall/backup';

/** What a backup node saves. The certificates have no service, but are listed like one. */
export const backupEntry = v.object({
  service: v.string(),
  kind: v.picklist(['postgres', 'mysql', 'custom', 'sqlite', 'volumes', 'certificates']),
});

export type BackupEntry = v.InferOutput<typeof backupEntry>;

/** Whether a migration may change the data of a backup of this kind. */
export const holdsDatabase = (kind: BackupEntry['kind']) => kind !== 'volumes' && kind !== 'certificates';

/** Returns a valid service name that is not taken, preferably the wanted one. */
export function builtInName(wanted: string, taken: readonly string[]): string {
  const isFree = (name: string) =>
    serviceVariable.parse(name) === name && !taken.some((each) => each.toLowerCase() === name.toLowerCase());
  const hash = createHash('sha256').update(wanted).digest('hex').slice(0, 7);
  return [wanted, `rollcall-${wanted}`].find(isFree) ?? `${wanted.slice(0, 24)}-${hash}`;
}
