import { isWrapped, parseWrapLabel } from '@rollcall/deploy';
import { entriesOf, statusOf } from '@rollcall/docker';
import { settings } from '@rollcall/handler';
import type { DockerEngine } from '../../docker/docker-engine.ts';
import { engineError } from '../../docker/engine-error.ts';
import { withUnstartedContainer } from '../../docker/temporary-container.ts';
import { CONTROL_LABEL } from '../model.ts';

const HANDLER_DIRECTORY = '/opt/rollcall/node_modules/@rollcall/handler';

/** Whether the nodes of an image open a control port, without which the CLI cannot observe them on another host. */
export async function hasControlPort(engine: DockerEngine, imageId: string): Promise<boolean> {
  const labels = (await engine.finishedImage(imageId))?.config.Labels;
  if (labels?.[CONTROL_LABEL] !== undefined) return true;
  // A wrapped image has the labels of its original.
  const runtimeId = (await isWrapped(engine, imageId, labels)) && parseWrapLabel(labels)?.runtimeId;
  const runtime = runtimeId ? await engine.finishedImage(runtimeId) : undefined;
  if (runtime) return runtime.config.Labels?.[CONTROL_LABEL] !== undefined;
  return await readsControlKey(engine, imageId).catch((error: unknown) => {
    if (statusOf(error) === 404) return false;
    throw engineError(engine.host, 'inspect the files of an image', error);
  });
}

/** No label describes a runtime that was copied in by hand, or whose image is gone, so this searches its code. */
async function readsControlKey({ docker }: DockerEngine, imageId: string): Promise<boolean> {
  return await withUnstartedContainer(docker, { Image: imageId }, async (container) => {
    const files = await entriesOf(await container.getArchive({ path: HANDLER_DIRECTORY }));
    return files.some(({ content }) => content.includes(settings.controlKey.name));
  });
}
