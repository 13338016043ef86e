import { liveBalancers } from '../model/container.ts';
import type { DeployContext } from '../state/context.ts';

/** This program is in a balancer's container. Older balancers lack it and hold requests for ROLLCALL_WAIT_SECONDS. */
const HOLD = '/opt/rollcall/bin/hold-requests';
/** A hold expires by itself, so that a killed command does not leave it behind. */
const LEASE_SECONDS = 30;
/** A reload of HAProxy drops the hold. This is well within the default of ROLLCALL_WAIT_SECONDS. */
const RENEW_MS = 4_000;

/** Has the balancers hold the requests for services without a ready node, for as long as an action takes. */
export async function holdingRequests<T>(
  services: readonly string[],
  { engine, read, clock }: Pick<DeployContext, 'engine' | 'read' | 'clock'>,
  action: () => Promise<T>,
): Promise<T> {
  if (services.length === 0) return await action();
  const balancers = liveBalancers((await read()).containers);
  // Without the hold, the replacement is still correct, so a balancer that fails here does not abort it.
  const hold = (seconds: number) =>
    Promise.allSettled(
      balancers.flatMap(({ id }) =>
        services.map((service) => engine.exec(id, [HOLD, service, `${seconds}`])),
      ),
    );
  const done = new AbortController();
  const renew = async () => {
    while (
      await clock.sleep(RENEW_MS, done.signal).then(
        () => true,
        () => false,
      )
    )
      await hold(LEASE_SECONDS);
  };
  await hold(LEASE_SECONDS);
  const renewing = renew();
  try {
    return await action();
  } finally {
    done.abort();
    await renewing;
    await hold(0);
  }
}
