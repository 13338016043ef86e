import { existsSync } from 'node:fs';
import { type FoundEngine, findEngine, isEngineNamed, NoEngineError } from '@rollcall/docker';
import { EngineError } from './errors.ts';
import { identityOf } from './private-engine/identity.ts';
import { privateEngineStatus, startPrivateEngine } from './private-engine/private-engine.ts';

export type Engine = FoundEngine;

/**
 * Connects to the engine that DOCKER_HOST or the Docker context specifies. Otherwise, it uses the first one
 * that responds: this workspace's private engine, then Docker's default sockets, then Podman's.
 * @throws EngineError HOST_INVALID, HOST_UNREACHABLE, NO_ENGINE
 */
export async function connectEngine({ workspace }: { workspace: string }): Promise<Engine> {
  try {
    return await findEngine(await runningPrivateEngine(workspace));
  } catch (error) {
    if (!(error instanceof NoEngineError)) throw error;
    const { code, message, advice } = error;
    const start = 'On Debian or Ubuntu, run `npm run engine start` as root to install a private one.';
    const lines = [message, ...advice, ...(code === 'NO_ENGINE' ? [start] : [])];
    throw new EngineError(code, lines.join('\n  '), { cause: error });
  }
}

/** Checks both daemons, because dockerd responds without containerd but cannot start containers. */
async function runningPrivateEngine(workspace: string): Promise<string | undefined> {
  if (!existsSync(identityOf(workspace).hostFile)) return undefined;
  const { state, host } = await privateEngineStatus({ workspace });
  return state === 'running' ? host : undefined;
}

/**
 * Like `connectEngine`, but first starts the private engine in `<workspace>/.rollcall/engine/` if it is
 * stopped, or if no engine responds. That requires root. On Debian and Ubuntu, missing packages are installed
 * with apt.
 * @throws EngineError HOST_INVALID, HOST_UNREACHABLE and the errors of `startPrivateEngine`
 */
export async function ensureEngine(options: {
  workspace: string;
  progress: (line: string) => void;
}): Promise<Engine> {
  if (!isEngineNamed() && process.getuid?.() === 0) await restartPrivateEngine(options);
  try {
    return await connectEngine(options);
  } catch (error) {
    if (!(error instanceof EngineError && error.code === 'NO_ENGINE')) throw error;
    await startPrivateEngine(options).catch((second: unknown) => {
      if (!(second instanceof EngineError && second.code === 'UNSUPPORTED_MACHINE')) throw second;
      throw new EngineError(second.code, `${error.message}\n${second.message}`, { cause: second });
    });
  }
  return await connectEngine(options);
}

/** Restarts a stopped private engine, for example after a reboot, because other engines lack its images. */
async function restartPrivateEngine(options: Parameters<typeof ensureEngine>[0]): Promise<void> {
  const { state } = await privateEngineStatus(options);
  if (state === 'absent' || state === 'running') return;
  await startPrivateEngine(options).catch((error: Error) => options.progress(error.message));
}
