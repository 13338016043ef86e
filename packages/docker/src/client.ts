import { existsSync, readFileSync } from 'node:fs';
import type { Agent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';
import { join } from 'node:path';
import Dockerode from 'dockerode';
import { NoEngineError } from './errors.ts';
import { type DockerVariables, dockerDirectory } from './settings.ts';
import { SshAgent } from './ssh/agent.ts';
import { parseSshTarget } from './ssh/command.ts';

/** The Engine API client, including dockerode methods that its type definitions lack. */
export type Docker = Dockerode & {
  version(options: { abortSignal: AbortSignal }): Promise<Dockerode.DockerVersion>;
  /** Equivalent to `docker save`. */
  getImages(options: { names: readonly string[] }): Promise<NodeJS.ReadableStream>;
  /** Reads the progress stream of a pull or a build, including BuildKit builds. */
  followProgress(
    stream: NodeJS.ReadableStream,
    onFinished: (error: Error | null, events: ProgressEvent[]) => void,
    onEvent?: (event: ProgressEvent) => void,
  ): void;
};

/** One event of a pull or a build. */
export interface ProgressEvent {
  readonly stream?: string;
  readonly errorDetail?: { readonly message?: string };
  /** Deprecated since API 1.48, but the only one of the two that some versions of Podman set. */
  readonly error?: string;
  readonly aux?: unknown;
  /** For a pull: the layer, its current step (such as `Downloading`), and that step's progress in bytes. */
  readonly id?: string;
  readonly status?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
}

export type Container = Dockerode.Container;
export type ContainerInfo = Dockerode.ContainerInspectInfo;
export type Image = Dockerode.Image;
export type Network = Dockerode.Network;

const PORT = '2375';
const TLS_PORT = '2376';

/**
 * A client for an engine.
 *
 * @throws NoEngineError `HOST_INVALID`
 */
export function dockerAt(variables: DockerVariables): Docker {
  const host = spelledOut(variables.DOCKER_HOST);
  const [, socketPath] = /^(?:unix|npipe):\/\/(\/.+)$/.exec(host) ?? [];
  // docker-modem fills in omitted options from this process's DOCKER_HOST.
  if (socketPath !== undefined) return client({ socketPath, host: undefined, protocol: 'http' });
  const url = parseUrl(host);
  if (url.protocol === 'ssh:') {
    // The agent ignores this host and port.
    return client({ protocol: 'http', host: 'docker', port: PORT, agent: new SshAgent(parseSshTarget(url)) });
  }
  const { hostname, port } = url;
  const agent = tlsAgent(variables, port);
  if (agent) return client({ protocol: 'https', host: hostname, port: port || TLS_PORT, agent });
  return client({ protocol: 'http', host: hostname, port: port || PORT });
}

const versions = new WeakMap<Docker, Dockerode.DockerVersion>();

/** The newest Engine API that Rollcall is tested with, that of Docker 28.5. Later ones change fields that it reads. */
const API_VERSION = '1.51';

/**
 * The engine's version and architecture, as it first reported them to this client. From then on, the client's requests
 * specify the API version closest to Rollcall's that the engine supports.
 */
export async function versionOf(docker: Docker, abortSignal?: AbortSignal): Promise<Dockerode.DockerVersion> {
  const version =
    versions.get(docker) ?? (await (abortSignal ? docker.version({ abortSignal }) : docker.version()));
  versions.set(docker, version);
  Object.assign(docker.modem, { version: `v${negotiate(version)}` });
  return version;
}

function negotiate({
  ApiVersion = API_VERSION,
  MinAPIVersion = '',
}: Partial<Dockerode.DockerVersion>): string {
  const minor = (version: string) => Number(version.split('.')[1]);
  if (minor(ApiVersion) < minor(API_VERSION)) return ApiVersion;
  return minor(MinAPIVersion) > minor(API_VERSION) ? MinAPIVersion : API_VERSION;
}

function client(options: Dockerode.DockerOptions & { readonly agent?: Agent }): Docker {
  return new Dockerode(options) as Docker;
}

/**
 * Normalizes a DOCKER_HOST value to include a scheme. `docker` accepts a bare `address:port`, and Rollcall
 * also accepts a bare socket path.
 */
export function spelledOut(host: string): string {
  const text = host.trim().replace(/^https?:\/\//, 'tcp://');
  const [, path] = /^(?:unix:)?(?:\/\/)?(\/[^/].*)$/.exec(text) ?? [];
  if (path !== undefined) return `unix://${path}`;
  return /^[^/]+:\d+$/.test(text) ? `tcp://${text}` : text;
}

function parseUrl(host: string): URL {
  const url = URL.canParse(host) ? new URL(host) : undefined;
  const isKnown = url?.protocol === 'ssh:' || (url?.protocol === 'tcp:' && url.pathname.length < 2);
  if (isKnown && url.hostname && url.port !== '0') return url;
  throw new NoEngineError('HOST_INVALID', `"${host}" is not a valid engine address`, [
    'It must be unix:///path/to/docker.sock, tcp://address:port or ssh://user@address.',
  ]);
}

/** Returns undefined if the connection does not use TLS. */
function tlsAgent(variables: DockerVariables, port: string): Agent | undefined {
  const { DOCKER_TLS_VERIFY, DOCKER_TLS, DOCKER_CERT_PATH } = variables;
  if (!DOCKER_TLS_VERIFY && !DOCKER_TLS && port !== TLS_PORT) return undefined;
  const read = (name: string) => {
    const file = join(DOCKER_CERT_PATH || dockerDirectory(), name);
    return existsSync(file) ? readFileSync(file) : undefined;
  };
  return new TlsAgent({
    ca: read('ca.pem'),
    cert: read('cert.pem'),
    key: read('key.pem'),
    rejectUnauthorized: Boolean(DOCKER_TLS_VERIFY) || !DOCKER_TLS,
    keepAlive: true,
  });
}
