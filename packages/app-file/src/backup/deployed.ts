import { type BackupConfig, CONFIG_FILE, type RepositoryConfig } from '@rollcall/backup';
import type { Cluster } from '@rollcall/deploy';
import type { App } from '../file/app.ts';

export async function deployedRepository({
  containers,
  engine,
}: Cluster): Promise<RepositoryConfig | undefined> {
  const node = containers.find(({ spec }) => spec?.backup);
  const config = node && (await engine.readFile(node.id, CONFIG_FILE));
  return config ? (JSON.parse(config) as BackupConfig).repository : undefined;
}

/** Whether the file names another repository than the deployed one. A new login makes no difference. */
export async function hasOtherRepository(app: App, cluster: Cluster): Promise<boolean> {
  const wanted = app.cluster.backup?.repository;
  const deployed = wanted && (await deployedRepository(cluster));
  const withoutLogin = (location: string) => location.replace(/(?<=\/\/)[^/]*@|\/+$/g, '');
  return deployed ? withoutLogin(deployed.location) !== withoutLogin(wanted) : false;
}
