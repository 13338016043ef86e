import querystring from 'node:querystring';
import * as v from 'valibot';
import type { Environment } from './container.ts';

/** An image's configuration, with the field names of the Engine API that Docker and Podman share. */
export interface ImageConfig {
  readonly User?: string;
  readonly Entrypoint?: string | readonly string[] | null | undefined;
  readonly Cmd?: readonly string[] | null | undefined;
  readonly Env?: readonly string[] | null | undefined;
  readonly ExposedPorts?: Readonly<Record<string, unknown>> | null | undefined;
  readonly Volumes?: Readonly<Record<string, unknown>> | null | undefined;
  readonly Healthcheck?: Healthcheck | null | undefined;
  readonly StopSignal?: string | null | undefined;
  readonly Shell?: readonly string[] | null | undefined;
  readonly Labels?: Readonly<Record<string, string>> | null | undefined;
}

/** Times are in nanoseconds; 0 and none mean Docker's defaults. */
export interface Healthcheck {
  readonly Test?: readonly string[] | null | undefined;
  readonly Interval?: number | undefined;
  readonly Timeout?: number | undefined;
  readonly StartPeriod?: number | undefined;
  readonly Retries?: number | undefined;
}

/** An image that exists on the engine. */
export interface LocalImage {
  readonly id: string;
  readonly config: ImageConfig;
}

/** Returns the command line that a container of the image would run. */
export function commandOf(config: ImageConfig): string[] {
  return [...entrypointOf(config), ...(config.Cmd ?? [])];
}

export function entrypointOf({ Entrypoint }: ImageConfig): string[] {
  const words = [Entrypoint ?? []].flat();
  // Docker's way to clear the ENTRYPOINT of a parent image.
  return words.length === 1 && words[0] === '' ? [] : words;
}

/** On a wrapped image: the ENTRYPOINT of the original, as URI-encoded JSON. */
export const ENTRYPOINT_LABEL = 'rollcall.entrypoint';
const entrypointLabel = v.pipe(
  v.string(),
  v.transform((text) => querystring.unescape(text)),
  v.parseJson(),
  v.array(v.string()),
);

/** The ENTRYPOINT that an image had before it was wrapped; undefined if it does not record one. */
export function originalEntrypoint({ Labels }: ImageConfig): string[] | undefined {
  const parsed = v.safeParse(entrypointLabel, Labels?.[ENTRYPOINT_LABEL]);
  return parsed.success ? parsed.output : undefined;
}

/** Returns the exposed TCP ports in ascending order. */
export function exposedPorts({ ExposedPorts }: ImageConfig): number[] {
  return Object.keys(ExposedPorts ?? {})
    .filter((port) => !/\/(?!tcp$)/.test(port))
    .map((port) => Number.parseInt(port, 10))
    .sort((a, b) => a - b);
}

export function variablesOf({ Env }: ImageConfig): Environment {
  return Object.fromEntries(
    (Env ?? []).map((each) => [each.slice(0, each.indexOf('=')), each.slice(each.indexOf('=') + 1)]),
  );
}
