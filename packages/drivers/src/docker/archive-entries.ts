import { pipeline, type Readable } from 'node:stream';
import type { Container } from '@rollcall/docker';
import { extract, type Headers } from 'tar-stream';

/** Downloads a path of a container, which may have any size, until `visit` returns false. */
export async function eachEntry(
  container: Container,
  path: string,
  visit: (header: Headers, content: Readable) => Promise<boolean>,
): Promise<void> {
  const download = (await container.getArchive({ path })) as Readable;
  await new Promise<void>((resolve, reject) => {
    const entries = extract().on('entry', (header, content, next) => {
      visit(header, content).then((continues) => {
        content.resume();
        if (continues) next();
        else resolve();
      }, reject);
    });
    pipeline(download, entries, (error) => (error ? reject(error) : resolve()));
  }).finally(() => download.destroy());
}
