import {
  type Engine,
  type FoundContainer,
  isWrapped,
  msg,
  ownName,
  suggest,
  type Text,
} from '@rollcall/deploy';
import { type OtherBuild, otherBuildsText } from './running-builds.ts';

export interface NotUpgraded {
  /** The nodes, their version and the remedy. */
  readonly text: Text;
  /** False if the user builds the image or manages the container, so that `upgrade` cannot replace it. */
  readonly isFailure: boolean;
}

/** Explains the builds that remain after an upgrade, with one line for each image and remedy. */
export async function notUpgraded(others: readonly OtherBuild[], engine: Engine): Promise<NotUpgraded[]> {
  const lines: NotUpgraded[] = [];
  for (const { nodes, build } of others) {
    const remedies: NotUpgraded[] = [];
    for (const node of nodes) remedies.push(await remedyFor(node, engine));
    for (const [key, { text, isFailure }] of new Map(remedies.map((each) => [String(each.text), each]))) {
      const affected = nodes.filter((_, index) => String(remedies[index]?.text) === key);
      lines.push({ text: msg`${otherBuildsText([{ nodes: affected, build }])}: ${text}`, isFailure });
    }
  }
  return lines;
}

async function remedyFor(
  { spec, imageId, compose, isByHand }: FoundContainer,
  engine: Engine,
): Promise<NotUpgraded> {
  const image = spec?.image ?? 'its image';
  const manual = (text: Text) => ({ text, isFailure: false });
  const failure = (text: Text) => ({ text: msg`${text}, then run ${suggest('upgrade')}`, isFailure: true });
  if (compose) return manual(msg`update ${image}, then run ${suggest('deploy --compose')}`);
  if (isByHand) return manual(`update ${image}, then recreate the container`);
  if (!spec || ownName(image) !== undefined || !(await engine.hasRuntime(image)))
    return failure(`check that they respond and that the engine has ${image}`);
  if (await isWrapped(engine, imageId, (await engine.finishedImage(imageId))?.config.Labels))
    return failure(msg`create ${image} again from its original with ${suggest('wrap')}`);
  if (spec.isFromFile)
    return manual(msg`run ${suggest('deploy')}; rebuild the image first unless the Compose file builds it`);
  return manual(msg`rebuild ${image}, then run ${suggest('upgrade')}`);
}
