import type { IncomingMessage } from 'node:http';
import type Dockerode from 'dockerode';
import * as v from 'valibot';

const pathStat = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    size: v.number() /** As Go's `FileMode`. */,
    mode: v.optional(v.number(), 0),
    mtime: v.optional(v.string(), ''),
    linkTarget: v.optional(v.string(), ''),
  }),
);

/** Unlike an exec or a download, this request starts no process on the engine's host. */
export async function statPath(
  container: Dockerode.Container,
  path: string,
): Promise<v.InferOutput<typeof pathStat>> {
  const response: IncomingMessage = await container.infoArchive({ path });
  // The connection is only reused once its response has been consumed.
  response.resume();
  const header = String(response.headers['x-docker-container-path-stat']);
  return v.parse(pathStat, Buffer.from(header, 'base64').toString());
}
