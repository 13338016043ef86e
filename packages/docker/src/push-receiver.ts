/** The part of a registry that a push needs: https://github.com/opencontainers/distribution-spec/blob/main/spec.md#push */

import { createHash, type Hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';

export const PUSH_REPOSITORY = 'rollcall-sending';
const ROUTE = new RegExp(`^/v2/${PUSH_REPOSITORY}/(blobs/uploads|blobs|manifests)/([^/]*)$`);
/** An engine on another machine may never get a response to its connection. */
const CONTACT_TIMEOUT_MS = 10_000;

interface Upload {
  readonly file: string;
  readonly hash: Hash;
  size: number;
}

/**
 * It listens on the loopback address, and serves no content. Blobs are filed under the digest of what was received, so
 * another local user could only change an image by knowing its tag.
 */
export class PushReceiver {
  /** The digests of the blobs to upload. It claims to have all others. */
  readonly wanted = new Set<string>();
  /** By digest, and a manifest also by its tag. */
  readonly received = new Map<string, { readonly file: string; readonly size: number }>();
  readonly #contact = new AbortController();
  /** Aborted if nothing connects in time. */
  readonly unreached: AbortSignal = this.#contact.signal;
  readonly #uploads = new Map<string, Upload>();
  readonly #directory: string;
  readonly #server = createServer({ requestTimeout: 0 }, (request, response) =>
    this.#handle(request).then(
      ([status, headers]) => response.writeHead(status, headers).end(),
      // An engine retries other failures for a minute.
      () => response.writeHead(403).end(),
    ),
  );

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** @returns the repository to push to */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const timeout = setTimeout(() => this.#contact.abort(), CONTACT_TIMEOUT_MS);
    for (const event of ['connection', 'close']) this.#server.once(event, () => clearTimeout(timeout));
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}/${PUSH_REPOSITORY}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #handle(request: IncomingMessage): Promise<[status: number, headers?: OutgoingHttpHeaders]> {
    const { pathname } = new URL(request.url ?? '', 'http://localhost');
    if (pathname === '/v2/') return [200, { 'docker-distribution-api-version': 'registry/2.0' }];
    const [, kind, name = ''] = ROUTE.exec(pathname) ?? [];
    const upload = this.#uploads.get(name);
    switch (`${request.method} ${kind}`) {
      case 'HEAD blobs': {
        // The classic store copies this size into its manifest, and would omit a 0.
        const size = this.received.get(name)?.size ?? (this.wanted.has(name) ? undefined : 1);
        return size === undefined ? [404] : [200, { 'content-length': size, 'docker-content-digest': name }];
      }
      case 'POST blobs/uploads': {
        const id = randomUUID();
        this.#uploads.set(id, this.#open());
        return [202, { location: `${pathname}${id}`, 'docker-upload-uuid': id, range: '0-0' }];
      }
      case 'PATCH blobs/uploads':
        if (!upload) return [404];
        // A concurrent write would make the file differ from its digest.
        this.#uploads.delete(name);
        await append(request, upload);
        this.#uploads.set(name, upload);
        return [202, { location: pathname, 'docker-upload-uuid': name, range: `0-${upload.size - 1}` }];
      case 'PUT blobs/uploads':
        this.#uploads.delete(name);
        return upload ? [201, await this.#complete(request, upload)] : [404];
      case 'PUT manifests': {
        const manifest = this.#open();
        const headers = await this.#complete(request, manifest);
        if (!name.includes(':')) this.received.set(name, manifest);
        return [201, headers];
      }
      default:
        return [404];
    }
  }

  #open(): Upload {
    return { file: join(this.#directory, randomUUID()), hash: createHash('sha256'), size: 0 };
  }

  async #complete(request: IncomingMessage, upload: Upload): Promise<OutgoingHttpHeaders> {
    await append(request, upload);
    const digest = `sha256:${upload.hash.digest('hex')}`;
    if (!this.received.has(digest)) this.received.set(digest, upload);
    return { 'docker-content-digest': digest };
  }
}

async function append(body: IncomingMessage, upload: Upload): Promise<void> {
  async function* counted() {
    for await (const chunk of body) {
      upload.hash.update(chunk);
      upload.size += chunk.length;
      yield chunk;
    }
  }
  await pipeline(counted, createWriteStream(upload.file, { flags: 'a' }));
}
