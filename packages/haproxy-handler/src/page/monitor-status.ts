import { getJson, MONITOR_PORT } from '@rollcall/handler';
import type { View } from '@rollcall/membership';
import * as v from 'valibot';

const REQUEST = { port: MONITOR_PORT, path: '/', timeoutMs: 2_000, maxLength: 1_000_000 };
const status = v.looseObject({ problems: v.array(v.unknown()) });

/** Returns null if the cluster has no monitor. It has two during a replacement, of which one has a status. */
export async function readMonitorStatus(view: View | undefined): Promise<object | null> {
  const monitors = (view?.members ?? []).filter(
    (each) => 'tags' in each && each.tags.role === 'monitor' && each.status !== 'left',
  );
  if (monitors.length === 0) return null;
  const live = monitors.filter((each) => each.status === 'alive');
  const found = await Promise.all(live.map(({ address }) => getJson({ ...REQUEST, host: address }, status)));
  return found.find(Boolean) ?? { error: 'it does not respond' };
}
