import { DEFAULT_SERVICE } from './service-variables.ts';

/** Every engine has these networks, and a cluster's network is named after the cluster. */
const RESERVED = ['bridge', 'host', 'none', 'default', 'container'];

export const CLUSTER_NAME_SYNTAX = `at most 40 letters, digits, "_", "." and "-", starting with a letter or digit, and not ${RESERVED.join(', ')}`;

export function isClusterName(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9_.-]{0,39}$/.test(text) && !RESERVED.includes(text);
}

let collator: Intl.Collator | undefined;

/** Sorts `s2` before `s10`. */
export function byNumber(a: string, b: string): number {
  collator ??= new Intl.Collator('en', { numeric: true });
  return collator.compare(a, b);
}

/** `ha`, `ha2`, `ha3` … */
export function balancerName(index: number): string {
  return index === 0 ? 'ha' : `ha${index + 1}`;
}

/** The balancer that serves the first one's ports while that is replaced. */
export const STAND_IN = 'ha-next';

/** The default prefix of a service's node names: `s` for web, `shop` for shop. */
export function defaultPrefix(service: string): string {
  if (service === DEFAULT_SERVICE) return 's';
  // With the dash, api2-1 cannot be a node of the service api, nor ha-1 a balancer.
  return /\d$/.test(service) || service === balancerName(0) ? `${service}-` : service;
}

/** Whether a name is the prefix and a number. */
export function isNumbered(name: string, prefix: string): boolean {
  return name.startsWith(prefix) && /^[1-9]\d*$/.test(name.slice(prefix.length));
}

/** The prefix of a numbered name: `s` of `s12`. */
export function prefixOf(name: string): string {
  return name.replace(/\d+$/, '');
}

/** Hands out numbered names. */
export class Names {
  readonly #taken: Set<string>;

  constructor(taken: readonly string[]) {
    this.#taken = new Set(taken);
  }

  /** Returns the first of PREFIX1, PREFIX2, … that is free. */
  take(prefix: string): string {
    let number = 1;
    while (this.#taken.has(`${prefix}${number}`)) number += 1;
    this.#taken.add(`${prefix}${number}`);
    return `${prefix}${number}`;
  }

  /** Call this for containers that are gone before any later `take` creates its container. */
  release(removed: readonly { readonly node: string }[]): void {
    for (const { node } of removed) this.#taken.delete(node);
  }
}
