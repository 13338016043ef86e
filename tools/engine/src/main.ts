import { resolve } from 'node:path';
import { connectEngine } from './connect.ts';
import { EngineError } from './errors.ts';
import {
  privateEngineStatus,
  removePrivateEngine,
  startPrivateEngine,
  stopPrivateEngine,
} from './private-engine/private-engine.ts';

const usage = `Usage: engine COMMAND

  status   Show the engine in use. To point a shell at it: eval "$(engine status)"
  start    Start this workspace's private engine
  stop     Stop it, keeping its images and containers
  remove   Stop it and delete all its data

Exit codes: 0 success; 1 failure; 3 no engine is responding (status); 64 unknown command`;

const exitCodes = { failed: 1, noEngine: 3, usage: 64 };

// This relative path works from both src/ and dist/.
const workspace = resolve(import.meta.dirname, '../../..');

const commands: Record<string, () => Promise<void>> = {
  status,
  start: async () => {
    await startPrivateEngine({ workspace, progress: say });
    await status();
  },
  stop: async () => {
    await stopPrivateEngine({ workspace });
    say('Stopped the private engine. Its images and containers are kept.');
  },
  remove: async () => {
    await removePrivateEngine({ workspace });
    say('Deleted the private engine and all its data.');
  },
};

async function status(): Promise<void> {
  const own = await privateEngineStatus({ workspace });
  say(`Private engine: ${own.state}${own.pid === undefined ? '' : ` (pid ${own.pid})`}, ${own.directory}`);
  const engine = await connectEngine({ workspace });
  say(`In use: ${engine.product} at ${engine.host}`);
  for (const [name, value] of Object.entries(engine.variables)) {
    if (value !== undefined) console.log(`export ${name}='${value}'`);
  }
}

/** Writes to stderr, because the shell evaluates stdout. */
function say(line: string): void {
  console.error(line);
}

async function main(name: string | undefined): Promise<number> {
  const command = Object.entries(commands).find(([known]) => known === name)?.[1];
  if (!command) {
    say(usage);
    return exitCodes.usage;
  }
  try {
    await command();
    return 0;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    say(`${error.code}: ${error.message}`);
    return error.code === 'NO_ENGINE' ? exitCodes.noEngine : exitCodes.failed;
  }
}

process.exitCode = await main(process.argv[2]);
