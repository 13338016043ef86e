import type { Engine } from '../engine/engine.ts';
import type { VolumeDefinition } from '../engine/volume-store.ts';
import { otherChange } from '../execute/change.ts';
import { call, type Step } from '../execute/steps.ts';
import { copiesOf } from '../model/copies.ts';
import type { Workload } from '../state/workload.ts';
import { counted } from '../support/message.ts';
import type { DesiredApp } from './desired.ts';
import type { Observed } from './observed.ts';

/** Provides the files and directories that the changing services mount. */
export function planFiles(
  { copies = [], dataPaths = [] }: DesiredApp,
  changing: readonly Workload[],
  { containers }: Observed,
): Step[] {
  const [needed, mounted] = [copiesOf(changing), copiesOf(containers)];
  const uploads = copies
    .filter(({ volume }) => needed.has(volume))
    .map((copy) => {
      const files = counted(copy.entries.filter(({ content }) => content).length, 'file');
      return {
        // One that is in use is only verified: a scheduler's containers do not protect its volume from a prune.
        changes: mounted.has(copy.volume) ? [] : [otherChange('upload', copy.source, files)],
        operations: [call('upload files', ({ engine, name }) => engine.hostFiles.upload(name, copy))],
      };
    });
  const creations = dataPaths.map((data) => ({
    changes: [otherChange('create', data.path, `empty ${data.isFile ? 'file' : 'directory'} for data`)],
    operations: [call('create data path', ({ engine }) => engine.hostFiles.create(data))],
  }));
  return [...uploads, ...creations];
}

/** A volume at a path that the image lacks would belong to root. Otherwise, the engine applies the image's owner later. */
export async function createVolume(volume: VolumeDefinition, { volumes, hostFiles }: Engine): Promise<void> {
  const { name, owner } = volume;
  const needsOwner = owner && !(await volumes.exists(name));
  await volumes.ensure(volume);
  if (needsOwner) await hostFiles.setOwner?.(name, owner);
}
