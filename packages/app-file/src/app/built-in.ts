/** The services that Rollcall adds to an app for the keys at the top of its file. */

import {
  type Cluster,
  newestNode,
  runningImageId,
  type SecretTexts,
  type Spec,
  serviceContainers,
  serviceNodes,
  versionSecrets,
  type Workload,
} from '@rollcall/deploy';
import { backupServices } from '../backup/services.ts';
import type { BuiltIn } from '../file/app.ts';
import { monitorServices } from '../notify/monitor.ts';
import type { LoadedApp } from './read-app.ts';

/** @param specs those of the file's services */
export async function builtInWorkloads(
  { app, project }: LoadedApp,
  specs: readonly Spec[],
  cluster: Cluster,
): Promise<{ workloads: Workload[]; secrets: SecretTexts }> {
  const unlisted = serviceContainers(cluster).filter(({ spec }) => !spec?.isFromFile);
  const taken = [...specs, ...unlisted].flatMap(({ service }) => service ?? []);
  const builtIns = [
    ...(await backupServices(app, project, specs, taken)),
    ...(await monitorServices(app, project, specs, taken)),
  ];
  const resolved = await Promise.all(builtIns.map((each) => resolve(each, cluster)));
  return {
    workloads: resolved.map(({ workload }) => workload),
    secrets: new Map(resolved.flatMap(({ texts }) => [...texts])),
  };
}

async function resolve({ spec, files }: BuiltIn, { containers, engine }: Cluster) {
  const { service, image } = spec;
  const own = serviceNodes(containers, service);
  const { versions, texts } = await versionSecrets(files, own, engine);
  const node = newestNode(own, service);
  // A prune removes the original of a wrapped image, which is no reason to replace the node.
  const isPruned = node?.spec.image === image && (await engine.imageId(image)) === undefined;
  const workload: Workload = {
    service,
    role: 'backend',
    count: 1,
    dependsOn: [],
    spec: { ...spec, secrets: { ...spec.secrets, ...versions }, isFromFile: true, isBuiltIn: true },
    imageId: isPruned ? node.imageId : await runningImageId(own, image, engine),
    strategy: { batches: 'all' },
  };
  return { workload, texts };
}
