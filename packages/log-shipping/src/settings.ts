import { readFileSync, writeFileSync } from 'node:fs';
import type { Framing } from './syslog-message.ts';

/** The names of the two services. */
export const WRITER = 'log-writer';
export const SHIPPER = 'log-shipper';

/** The settings of both services, for one start of the container. */
export interface ShippingSettings {
  readonly collector: Collector;
  /** Default `octet-counting`. */
  readonly framing?: Framing;
  /** The node's name: the host name in each message. */
  readonly node: string;
  /** The spool directory, which buffers lines until they are delivered. */
  readonly folder: string;
  /** The maximum size of the spool. */
  readonly limitBytes: number;
  /** The named pipes that the services' loggers write to, keyed by service name. */
  readonly pipes: Readonly<Record<string, string>>;
  /** The services that the container's stdout is reserved for. If there are any, all others log to stderr. */
  readonly apps?: readonly string[];
  /**
   * `mark` is a file created when the container begins to stop. `budgetMs` is the time allowed after that.
   */
  readonly stop: { readonly mark: string; readonly budgetMs: number };
}

export function writeSettings(file: string, settings: ShippingSettings): void {
  writeFileSync(file, `${JSON.stringify(settings)}\n`);
}

export function readSettings(file: string): ShippingSettings {
  return JSON.parse(readFileSync(file, 'utf8'));
}

/** The address of a collector. */
export interface Collector {
  readonly host: string;
  readonly port: number;
}

/** The usual port of syslog over TCP (RFC 6587). */
const DEFAULT_PORT = 514;

/** Reads `tcp://HOST` or `tcp://HOST:PORT`, an IPv6 address in brackets; undefined for anything else. */
export function parseCollector(text: string): Collector | undefined {
  const [, bracketed, plain, port] =
    /^tcp:\/\/(?:\[([0-9a-f:.]+)\]|([a-z0-9](?:[a-z0-9._-]*[a-z0-9])?))(?::(\d{1,5}))?\/?$/i.exec(text) ?? [];
  const host = bracketed ?? plain;
  const number = port === undefined ? DEFAULT_PORT : Number(port);
  return host !== undefined && number >= 1 && number <= 65_535 ? { host, port: number } : undefined;
}
