import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

import type { ClusterUnderTest } from './cluster-under-test.ts';

/** The most containers of a service that ran at the same time during an action, by the engine's events. */
export async function mostAtOnce(
  { stage: { docker }, name }: ClusterUnderTest,
  service: string,
  act: () => Promise<unknown>,
): Promise<number> {
  const label = [`rollcall.cluster=${name}`, `rollcall.service=${service}`];
  const running = new Set((await docker.listContainers({ filters: { label } })).map(({ Id }) => Id));
  const filters = { label, event: ['start', 'die'] };
  // The engine keeps too few past events to be asked afterwards.
  const stream = (await docker.getEvents({ filters })) as Readable;
  let most = running.size;
  let starts = 0;
  const lines = createInterface({ input: stream }).on('line', (line) => {
    const { Action, Actor } = JSON.parse(line);
    if (Action === 'die') running.delete(Actor.ID);
    else running.add(Actor.ID);
    starts += Number(Action === 'start');
    most = Math.max(most, running.size);
  });
  try {
    await act();
  } finally {
    lines.close();
    stream.destroy();
  }
  if (starts === 0) throw new Error(`no container of ${service} was started`);
  return most;
}
