import type { ImageConfig } from '@rollcall/deploy';

/** The directory of the runtime in every Rollcall image. */
const RUNTIME = '/opt/rollcall/';
const LABEL = 'rollcall.inputs';
const TITLE = 'org.opencontainers.image.title';
/** The base image also has the label, but does not contain the runtime. */
const WITHOUT_RUNTIME = 'rollcall/os';

/**
 * Whether an image's containers run a node. An image derived from a Rollcall image inherits its label, health
 * check and entrypoint. One of them is sufficient, because a Dockerfile may override the others.
 */
export function hasRuntime({ Labels, Healthcheck, Entrypoint }: ImageConfig): boolean {
  return (
    (Labels?.[LABEL] !== undefined && Labels[TITLE] !== WITHOUT_RUNTIME) ||
    (Healthcheck?.Test ?? []).some((word) => word.includes(RUNTIME)) ||
    [Entrypoint ?? []].flat()[0] === '/init'
  );
}
