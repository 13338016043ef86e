/** A host with several apps behind a gateway, and invariants 8 and 9. */
import { CLUSTER_LABEL, lockName } from '@rollcall/deploy';
import { WHOLE_SERVER } from '@rollcall/drivers';
import { addGatewayImage, addImages, NEIGHBOR } from './apps.ts';
import { respondent, storedTable } from './memory-gateway.ts';
import type { MemoryContainer } from './memory-host.ts';
import { type Checkout, type EngineCall, Simulation } from './simulation.ts';

/** Maps URLs to the apps that may respond, separated by " or ". */
export type Sites = Readonly<Record<string, string>>;

/** Its lines start with the app whose directory they run in: `blog: deploy`. */
export class SharedServer extends Simulation {
  /** The URLs in each app's file. */
  routes: Readonly<Record<string, readonly string[]>>;
  /** What must be served after every engine call. */
  steady: Sites;

  constructor(original?: SharedServer) {
    super(() => ({}), original);
    this.routes = original?.routes ?? {};
    this.steady = original?.steady ?? {};
    if (original) return;
    addImages(this.host, '1');
    this.installBalancerImage(1);
  }

  override fork(): SharedServer {
    return new SharedServer(this);
  }

  installBalancerImage(gatewayVersion: number): void {
    addGatewayImage(this.host, gatewayVersion);
  }

  requireServed(sites: Sites): void {
    const problem = this.#unserved(sites);
    if (problem) throw this.error(problem);
  }

  /** The containers, networks and socket volumes of all apps and gateways. */
  parts(): string[] {
    const { all, networks, volumes } = this.host;
    const sockets = [...volumes.keys()].filter((name) => /^rollcall\.(gateway|ports)\./.test(name));
    // The next command that needs a dead one's lock removes it.
    return [...all.map(({ name }) => name), ...networks.keys(), ...sockets].filter(
      (name) => !name.startsWith(NEIGHBOR) && !name.startsWith(lockName('')),
    );
  }

  protected override checkOut(typed: string): Checkout {
    const [name = '', line = ''] = typed.split(': ');
    const urls = (this.routes[name] ?? []).map((each) => new URL(each));
    const web = { image: 'app:1', 'x-rollcall': { port: 80, route: urls.map(({ host }) => host).join() } };
    const keys = { bind: '127.0.0.1', http: 80, https: urls.some(({ protocol }) => protocol === 'https:') };
    return {
      line: /^(deploy|rollback|upgrade)/.test(line) ? `${line} --watch 0 --ready-limit 5` : line,
      file: { name, 'x-rollcall': keys, services: { web } },
    };
  }

  protected override judge({ before, line, holds }: EngineCall): string | undefined {
    const { host } = this;
    const isOthers = ({ desired, labels }: MemoryContainer) =>
      desired && !line.startsWith(`${labels[CLUSTER_LABEL]}:`);
    if (before.all.some((each) => isOthers(each) && host.find(each.id) !== each))
      return '4: another app was changed';
    const isWritten = host.all.some((each) => storedTable(host, each) !== storedTable(before, each));
    if (isWritten && !holds(WHOLE_SERVER)) return "9: the table was changed without the server's lock";
    return this.#unserved(this.steady);
  }

  #unserved(sites: Sites): string | undefined {
    for (const [url, apps] of Object.entries(sites)) {
      const found = respondent(this.host, url);
      if (!apps.split(' or ').includes(found)) return `8: ${url} reaches ${found} instead of ${apps}`;
    }
    return undefined;
  }
}
