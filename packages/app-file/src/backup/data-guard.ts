/** Compares the data that an app file needs with what the server and the repository have. */
import {
  BACKUP_IMAGE,
  type BackedUp,
  CliError,
  createContext,
  type DataRequest,
  type Deployed,
  type Driver,
  decideData,
  listSnapshots,
  type Session,
} from '@rollcall/deploy';
import { type ImageHost, obtainImage } from '@rollcall/drivers';
import type { App } from '../file/app.ts';
import { CERTIFICATES } from '../file/backup-keys.ts';
import type { Project } from '../file/project.ts';
import { certificateVolumes, repositoryAccess } from './services.ts';

/** @param app with its mounts placed */
export function backedUpServices({ name, cluster: { backup, https }, services }: App): BackedUp[] {
  if (!backup?.repository) return [];
  const entries = services.flatMap(({ service, spec }): BackedUp[] => {
    const kind = backup.services?.[service]?.kind ?? 'none';
    return kind === 'none' ? [] : [{ service, kind, spec }];
  });
  const spec = { env: {}, volumes: certificateVolumes(name) };
  return https ? [...entries, { service: CERTIFICATES, kind: 'certificates', spec }] : entries;
}

/** @returns `decideData` for a state of the cluster. It reads the repository at most once. */
export function dataGuard(
  { app, project, driver }: { readonly app: App; readonly project: Project; readonly driver: Driver },
  request: Pick<DataRequest, 'startEmpty' | 'recovery'>,
  host: Session & ImageHost,
): (state: Deployed) => ReturnType<typeof decideData> {
  const read = async ({ cluster }: Deployed) => {
    const access = await repositoryAccess(app, project);
    if (!access) {
      throw new CliError(
        'BACKUP_ABSENT',
        `${app.name} cannot be recovered, because x-rollcall.backup.repository is not set`,
        { advice: 'Use the Compose file and the .env with which the backups were made.' },
      );
    }
    // Even a dry run needs this image.
    if (host.deferredImages)
      await obtainImage(cluster.engine, BACKUP_IMAGE, { ...host, deferredImages: undefined });
    host.progress.waiting('the backup repository');
    return await listSnapshots(access.spec, {
      ...createContext(driver, cluster, host),
      secrets: access.secrets,
    });
  };
  let listing: ReturnType<typeof read> | undefined;
  return (state) =>
    decideData({ ...request, entries: backedUpServices(app), list: () => (listing ??= read(state)) }, state);
}
