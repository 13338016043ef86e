import type { ImageConfig } from '../model/image-config.ts';

/** Where every image of Rollcall has its programs. */
const RUNTIME = '/opt/rollcall/';
const LABEL = 'rollcall.inputs';
const TITLE = 'org.opencontainers.image.title';
/** The bottom layer has the label, too, but no programs. */
const WITHOUT_RUNTIME = 'rollcall/os';

/**
 * Whether a container of an image runs a node. An image `FROM` one of Rollcall's has its label, its health check and
 * its entrypoint. Any of them will do, as a Dockerfile may replace the others.
 */
export function hasRuntime({ Labels, Healthcheck, Entrypoint }: ImageConfig): boolean {
  return (
    (Labels?.[LABEL] !== undefined && Labels[TITLE] !== WITHOUT_RUNTIME) ||
    (Healthcheck?.Test ?? []).some((word) => word.includes(RUNTIME)) ||
    [Entrypoint ?? []].flat()[0] === '/init'
  );
}
