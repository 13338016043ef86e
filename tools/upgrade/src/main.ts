import { resolve } from 'node:path';
import { connectEngine } from '@rollcall/engine';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { accountsText } from './account.ts';
import { appFileScenario } from './app-file.ts';
import { earlierRelease, todaysRelease } from './release.ts';
import { run } from './run.ts';

// This relative path works from both src/ and dist/.
const workspace = resolve(import.meta.dirname, '../../..');

const { from, only, rate, seconds } = await yargs(hideBin(process.argv))
  .scriptName('upgrade')
  .usage('$0\n\nUpgrades a cluster from an earlier release under load, and accounts for every request.')
  .options({
    from: { type: 'string', default: '4df9074', describe: 'Commit of the earlier release' },
    only: { choices: ['up', 'app-file'] as const, describe: 'Run one scenario instead of both' },
    rate: { type: 'number', default: 30, describe: 'Requests per second to each of two services' },
    seconds: { type: 'number', default: 15, describe: 'How long nodes of both releases serve together' },
  })
  .strict()
  .version(false)
  .parse();

const progress = (line: string) => console.error(line);
const engine = await connectEngine({ workspace });
const after = await todaysRelease(workspace, engine);
const before = await earlierRelease(workspace, from, engine, progress);
const options = { engine, before, after, rate, togetherMs: seconds * 1000, progress };
const accounts = [
  ...(only === 'app-file' ? [] : await run(options)),
  ...(only === 'up' ? [] : await run(options, appFileScenario)),
];
console.log(`\n${accountsText(accounts)}`);
process.exitCode = accounts.every(({ isKept }) => isKept) ? 0 : 1;
