import type { Machine } from './swarm-machines.ts';

interface Line {
  readonly node: string;
  readonly role: string;
  readonly service: string | null;
  readonly container: { readonly host: string; readonly release?: number } | null;
  readonly seenBy: Readonly<Record<string, { readonly state: string; readonly up: boolean } | null>>;
}

/** The output of one `rollcall ps --json`. The balancers' service is null. */
export class SwarmOverview {
  readonly #lines: readonly Line[];

  constructor(json: string) {
    this.#lines = JSON.parse(json).nodes;
  }

  nodes(service: string | null): Line[] {
    return this.#lines.filter((line) => line.service === service && line.container);
  }

  /** The sorted hosts of a service's nodes. */
  hostsOf(service: string | null): (string | undefined)[] {
    return this.nodes(service)
      .map(({ container }) => container?.host)
      .sort();
  }

  nodeOn({ name }: Machine, service: string | null): string {
    const line = this.nodes(service).find(({ container }) => container?.host === name);
    if (!line) throw new Error(`${name} has no node of ${service}`);
    return line.node;
  }
}
