import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CliError, type Engine } from '@rollcall/deploy';
import { engineAt, type FoundEngine, findEngine, NoEngineError } from '@rollcall/docker';
import { DockerEngine } from './docker-engine.ts';

/** A workspace with a private engine stores its DOCKER_HOST in this file. */
const WORKSPACE_ENGINE = join('.rollcall', 'engine', 'host');

/**
 * Connects to the engine that `docker` is configured to use. Without such a configuration, it tries the private engine
 * of the workspace around `directory`, then Docker's default sockets, then Podman's.
 *
 * @throws CliError `ENGINE_ABSENT`, with what was tried
 */
export async function connect(directory = process.cwd()): Promise<Engine> {
  return await asEngine(findEngine(workspaceEngine(directory)));
}

/**
 * Connects to the engine at an address, such as `ssh://deploy@example.com`.
 *
 * @throws CliError `ENGINE_ABSENT`
 */
export async function connectTo(host: string): Promise<Engine> {
  return await asEngine(engineAt(host));
}

async function asEngine(finding: Promise<FoundEngine>): Promise<Engine> {
  try {
    const { docker, host, variables } = await finding;
    return new DockerEngine(docker, host, variables);
  } catch (error) {
    if (!(error instanceof NoEngineError)) throw error;
    throw new CliError('ENGINE_ABSENT', error.message, { advice: error.advice, cause: error });
  }
}

function workspaceEngine(directory: string): string | undefined {
  const file = join(directory, WORKSPACE_ENGINE);
  if (existsSync(file)) return readFileSync(file, 'utf8').trim();
  const above = dirname(directory);
  return above === directory ? undefined : workspaceEngine(above);
}
