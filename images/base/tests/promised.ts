import { inject } from 'vitest';

/** What an image promises. Each file has only what its image adds to its parent image. */
export interface Promises {
  /** Megabytes (10^6 bytes), shared layers included. Default: the parent's. */
  readonly atMostMb?: number;
  /** The s6 services that the image adds to its parent's. */
  readonly services?: readonly string[];
  /** Further s6 services, which do not run by default. */
  readonly onDemand?: readonly string[];
  /** Variables that the tests start a container with; added to the parent's. */
  readonly env?: Readonly<Record<string, string>>;
  /** Harmless warnings in the log, in addition to the parent's. */
  readonly expectedWarnings?: RegExp;
}

declare module 'vitest' {
  interface ProvidedContext {
    /** The image under test, such as `rollcall/base`. */
    image: string;
    /** Files with the promises of the image and its ancestors, the oldest ancestor first. */
    promises: string[];
  }
}

const inherited: Promises[] = await Promise.all(
  inject('promises').map(async (file) => (await import(file)).default),
);

/** What the image under test promises. */
export const promised = {
  atMostMb: inherited.findLast(({ atMostMb }) => atMostMb !== undefined)?.atMostMb,
  services: inherited.flatMap(({ services = [] }) => services),
  onDemand: inherited.flatMap(({ onDemand = [] }) => onDemand),
  /** The s6 services that the image does not inherit. */
  ownServices: inherited.at(-1)?.services ?? [],
  env: Object.assign({}, ...inherited.map(({ env }) => env)) as Readonly<Record<string, string>>,
  expectedWarnings: inherited.flatMap(({ expectedWarnings = [] }) => expectedWarnings),
};
