/**
 * A plain container's successor may get another address, and Docker cannot reserve the old one safely. Most clients look
 * a name up again when they reconnect, but reverse proxies do so only when they load their configuration.
 */

import { execProgram } from '../engine/exec-program.ts';
import type { FoundContainer } from '../model/container.ts';
import { serviceContainers } from '../state/workload.ts';
import { all, within } from '../support/async.ts';
import type { StepContext } from './step-context.ts';

/** Signals a graceful reload to each proxy's master, which is the topmost process with a child of its own name. */
const RELOAD = `cd /proc
for each in [0-9]*; do
  read -r _ name _ master _ < $each/stat || continue
  case $name in
    '(nginx)' | '(openresty)' | '(angie)') signal=HUP ;;
    '(haproxy)') signal=USR2 ;;
    '(apache2)' | '(httpd)') signal=USR1; [ -d /etc/apache2 -o -d /etc/httpd -o -d /usr/local/apache2 ] || continue ;;
    *) continue ;;
  esac
  read -r _ own _ parent _ < $master/stat && [ "$own" = "$name" ] || continue
  read -r _ outer _ < $parent/stat && [ "$outer" = "$name" ] && continue
  case " $reloaded " in *" $master "*) continue ;; esac
  kill -$signal $master && reloaded="$reloaded $master" && echo reloaded
done 2> /dev/null`;

const TIMEOUT_MS = 10_000;

/** Call it when a plain container has become ready. */
export async function reloadProxies(
  { id, service, networks }: FoundContainer,
  context: StepContext,
): Promise<void> {
  const { engine, progress, clock, journal } = context;
  const before = serviceContainers(context).filter((each) => each.service === service);
  if (before.length === 0 || !journal.started.has(id)) return;
  const neighbors = serviceContainers(await context.read()).filter(
    (each) =>
      each.state === 'running' &&
      each.service !== service &&
      each.networks.some((network) => networks.includes(network)) &&
      // With `pid`, it sees the processes of the host or of another container.
      !(each.spec?.isBuiltIn || each.spec?.extras?.hostConfig?.['PidMode']),
  );
  await all(neighbors, async (each) => {
    const script = ['sh', '-c', RELOAD];
    const running =
      each.role === 'plain' ? engine.exec(each.id, script) : execProgram(engine, each.id, 'busybox', script);
    // An image may have no shell. The requests at the end of a deploy show whether that matters.
    const result = await within(clock, TIMEOUT_MS, running).catch(() => undefined);
    if (result?.stdout.includes('reloaded'))
      progress.done(each.node, `reloaded its proxy for the address of ${service}`);
  });
}
