import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import * as v from 'valibot';

/** The environment variables that `docker` uses to connect to an engine. */
export interface DockerVariables {
  readonly DOCKER_HOST: string;
  /** Any non-empty value enables TLS with certificate verification. */
  readonly DOCKER_TLS_VERIFY?: string | undefined;
  /** Any non-empty value enables TLS. The certificate is verified only if `DOCKER_TLS_VERIFY` is also set. */
  readonly DOCKER_TLS?: string | undefined;
  /** The directory that contains ca.pem, cert.pem and key.pem. Default: `~/.docker`. */
  readonly DOCKER_CERT_PATH?: string | undefined;
}

/** The storage format of `docker context`: https://pkg.go.dev/github.com/docker/cli/cli/context/store */
const config = v.object({ currentContext: v.optional(v.string()) });
const metadata = v.object({
  Endpoints: v.object({
    docker: v.object({ Host: v.string(), SkipTLSVerify: v.optional(v.boolean()) }),
  }),
});

/** The Docker CLI's configuration directory. */
export function dockerDirectory(): string {
  return process.env['DOCKER_CONFIG'] || join(homedir(), '.docker');
}

/** Returns the context that `docker` uses if DOCKER_HOST is unset, or undefined for the default context. */
export function chosenContext(): string | undefined {
  const name = process.env['DOCKER_CONTEXT'] || readJson('config.json', config)?.currentContext;
  return name === '' || name === 'default' ? undefined : name;
}

/** Whether the user has configured an engine, so that no other may be used. */
export function isEngineNamed(): boolean {
  return Boolean(process.env['DOCKER_HOST']?.trim()) || chosenContext() !== undefined;
}

/** Returns a context's connection settings, or undefined if the context does not exist. */
export function readContext(name: string): DockerVariables | undefined {
  const id = createHash('sha256').update(name).digest('hex');
  const endpoint = readJson(join('contexts', 'meta', id, 'meta.json'), metadata)?.Endpoints.docker;
  if (!endpoint) return undefined;
  const certificates = join(dockerDirectory(), 'contexts', 'tls', id, 'docker');
  const hasCertificates = existsSync(certificates);
  return {
    DOCKER_HOST: endpoint.Host,
    ...(hasCertificates && { DOCKER_CERT_PATH: certificates }),
    ...(endpoint.SkipTLSVerify ? { DOCKER_TLS: '1' } : hasCertificates && { DOCKER_TLS_VERIFY: '1' }),
  };
}

/** A file in docker's directory; undefined when it is missing or invalid, which `docker` ignores as well. */
function readJson<Schema extends v.GenericSchema>(
  file: string,
  schema: Schema,
): v.InferOutput<Schema> | undefined {
  try {
    return v.parse(schema, JSON.parse(readFileSync(join(dockerDirectory(), file), 'utf8')));
  } catch {
    return undefined;
  }
}
