import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { HTTPS_PORT } from '../ports.ts';
import { type Holder, HolderDirectory } from './holder-directory.ts';
import type { HeldPort } from './parse.ts';

type PortHolder = Holder & { readonly port: number };

/** The app's link to the gateway. See docs/internals/gateway.md. */
export interface GatewayLink {
  readonly holders: readonly PortHolder[];
  /** Undefined while the gateway's table lacks the app. */
  readonly hosts: { readonly text: string; readonly stamp: number } | undefined;
  /** Whether the HTTPS port's holder is this app's. Only then can it have the same port over UDP. */
  readonly ownsHttpsPort: boolean;
}

export interface PortHolders {
  /** Those that the gateway has not taken over. One that has stopped stays listed, because its socket remains. */
  readonly direct: readonly PortHolder[];
  readonly link?: GatewayLink;
}

const HOSTS_FILE = 'gateway.hosts';

/** Finds the holders of a balancer's held ports. */
export class PortHolderDirectory extends HolderDirectory<PortHolders> {
  readonly held: readonly HeldPort[];
  /** The held ports that a gateway can serve. */
  readonly linked: readonly HeldPort[];

  constructor(path: string, held: readonly HeldPort[], webPort: number) {
    super(path, { direct: [] });
    this.held = held;
    this.linked = [
      { port: webPort, holder: 'gateway.http' },
      { port: HTTPS_PORT, holder: 'gateway.https' },
    ].filter(({ port }) => held.some((each) => each.port === port));
  }

  protected async list(path: string): Promise<PortHolders> {
    const files = new Set(await readdir(path));
    const exists = ({ holder }: HeldPort) => files.has(holder);
    const isShared = ({ holder }: HeldPort) => files.has(`${holder}.gateway`);
    const stampOf = async (file: string) => (await stat(join(path, file))).mtimeMs;
    const find = (ports: readonly HeldPort[]) =>
      Promise.all(
        ports.filter(exists).map(async ({ port, holder }) => ({
          port,
          socket: join(path, holder),
          stamp: await stampOf(holder),
        })),
      );
    const direct = await find(this.held.filter((each) => !isShared(each)));
    const holders = await find(this.linked);
    if (holders.length === 0) return { direct };
    const hosts = files.has(HOSTS_FILE)
      ? { stamp: await stampOf(HOSTS_FILE), text: await readFile(join(path, HOSTS_FILE), 'utf8') }
      : undefined;
    const ownsHttpsPort = this.held.some(
      (each) => each.port === HTTPS_PORT && (exists(each) || isShared(each)),
    );
    return { direct, link: { holders, hosts, ownsHttpsPort } };
  }
}
