import { networkInterfaces } from 'node:os';
import type { Context } from '@rollcall/handler';

const POLL_INTERVAL_MS = 500;

/**
 * Stops the container when its network is gone. The network disappears when the app's container stops. A
 * restarted app gets a new network namespace, which the sidecar can only join by restarting too.
 */
export function endWithoutNetwork({ log, services }: Pick<Context<unknown>, 'log' | 'services'>): void {
  const timer = setInterval(() => {
    if (!hasLostNetwork(networkInterfaces())) return;
    clearInterval(timer);
    log.error(
      "the app's container has stopped and its network is gone, so this sidecar is exiting; when the app is running again, " +
        'restart the sidecar (the engine does so automatically if the app restarts immediately)',
    );
    void services.fail(0);
  }, POLL_INTERVAL_MS);
  timer.unref();
}

/** Whether only loopback is left. */
export function hasLostNetwork(interfaces: ReturnType<typeof networkInterfaces>): boolean {
  return Object.values(interfaces).every((addresses = []) => addresses.every(({ internal }) => internal));
}
