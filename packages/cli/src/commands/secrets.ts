import { existsSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import {
  EncryptedFile,
  EnvEntries,
  findSecretsFile,
  isEncrypted,
  KEY_VARIABLE,
  keysFile,
  keysIn,
  lostVariables,
  type SecretsFile,
  storeKey,
  VARIABLE_NAME,
} from '@rollcall/app-file/internal';
import { CliError, didYouMean, msg, suggest } from '@rollcall/deploy';
import { clusterOptions } from '../options/common-options.ts';
import { flag, required, single } from '../options/options.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { editEntries, readEntries, readSecret } from './secret-input.ts';

interface Request {
  readonly file: SecretsFile;
  /** The file's name in messages. */
  readonly title: string;
  /** Empty for an action without one. */
  readonly argument: string;
  readonly directory: string;
  readonly host: CommandHost;
  /** Completes a suggested command. */
  readonly scope: string;
}

interface Action {
  readonly argument?: 'NAME' | 'FILE';
  run(request: Request): Promise<void>;
}

const actions = new Map<string, Action>([
  ['list', { run: list }],
  ['set', { argument: 'NAME', run: set }],
  ['unset', { argument: 'NAME', run: unset }],
  ['edit', { run: (request) => update(request, (text) => editEntries(text, request.host)) }],
  ['import', { argument: 'FILE', run: importFile }],
  [
    'key',
    { run: async (request) => void request.host.stdout.write(`${(await open(inherited(request))).key}\n`) },
  ],
  ['add-key', { run: addKey }],
  ['rotate-key', { run: rotateKey }],
]);
const ACTIONS = [...actions.keys()].join(', ');

export const secrets = defineCommand({
  usage: 'secrets <action> [argument]',
  summary: "Manage an app's variables in an encrypted file",
  details: [
    'The file replaces .env in a deploy, and you commit it. It is encrypted with age. The first change creates the file ' +
      'and its key, and names the file in x-rollcall.env-file. The next deploy applies your changes.',
    `set and add-key prompt for their input, or read stdin. A pipeline takes the key from ${KEY_VARIABLE}.`,
  ],
  options: {
    action: required(
      single({ description: ACTIONS, allowed: `one of ${ACTIONS}`, read: (text) => actions.get(text) }),
    ),
    argument: single({
      description: 'Variable to set or unset, or file to import',
      allowed: 'a name',
      read: String,
    }),
    previews: flag({ description: 'Use the file of the previews, which has its own key' }),
    file: clusterOptions.file,
  },
  examples: [
    ['Encrypt an existing file', 'rollcall secrets import .env.production'],
    ['Set a variable', 'rollcall secrets set API_KEY'],
    ['Print the key, for a colleague or a pipeline', 'rollcall secrets key'],
    ['Change the key when someone leaves', 'rollcall secrets rotate-key'],
  ],
  locks: false,
  async run({ action, argument = '', previews, file: files }, host) {
    const { directory = process.cwd() } = host;
    // These messages omit the argument, which may be a secret.
    if (Boolean(action.argument) !== Boolean(argument))
      throw new CliError(
        'USAGE',
        action.argument ? `${action.argument} is missing` : 'this action takes no argument',
      );
    if (action.argument === 'NAME' && !VARIABLE_NAME.test(argument))
      throw new CliError('USAGE', 'NAME must be the name of a variable', {
        advice: "Enter the value at the prompt, or pipe it in, so that it stays out of your shell's history.",
      });
    const file = await findSecretsFile(files, directory, previews ? 'preview' : undefined);
    await action.run({
      file,
      title: relative(directory, file.path),
      argument,
      directory,
      host,
      scope: previews ? ' --previews' : '',
    });
  },
});

async function open(
  { file, title, directory, scope }: Request,
  keys?: readonly string[],
): Promise<EncryptedFile> {
  if (existsSync(file.path)) return await EncryptedFile.open(file.path, keys);
  const inUse = file.inUse && relative(directory, file.inUse);
  throw new CliError(
    'FILE_UNFIT',
    `${title} does not exist${inUse ? `, and the app takes its variables from ${inUse}` : ''}`,
    {
      advice: msg`Create it from the values that you deploy, as in ${suggest(`secrets import FILE${scope}`)}.`,
    },
  );
}

/** An action that changes no values also works on the file of an earlier Compose file. */
function inherited(request: Request): Request {
  const { inUse = '' } = request.file;
  return isEncrypted(inUse) ? { ...request, file: { ...request.file, path: inUse } } : request;
}

async function list(request: Request): Promise<void> {
  for (const name of EnvEntries.parse((await open(inherited(request))).text, request.title).names)
    request.host.stdout.write(`${name}\n`);
}

async function set(request: Request): Promise<void> {
  const { argument: name, title, host } = request;
  await update(request, async (text) => {
    const value = await readSecret(name, host);
    // The command before a pipe may have failed.
    if (value === '')
      throw new CliError('USAGE', `the value of ${name} is empty`, {
        advice: msg`If you intend that, use ${suggest(`secrets edit${request.scope}`)}.`,
      });
    return EnvEntries.parse(text, title).with(name, value);
  });
}

async function unset(request: Request): Promise<void> {
  const { argument: name, title } = request;
  await update(request, async (text) => {
    const entries = EnvEntries.parse(text, title);
    if (entries.names.includes(name)) return entries.without(name);
    throw new CliError('USAGE', `${title} does not have ${name}${didYouMean(name, entries.names)}`);
  });
}

async function importFile(request: Request): Promise<void> {
  const { file, argument, title, directory, host } = request;
  let imported = new EnvEntries();
  await update({ ...request, file: { ...file, inUse: undefined } }, async (text) => {
    imported = await readEntries(resolve(directory, argument), argument, text, host);
    if (imported.names.length === 0) throw new CliError('FILE_UNFIT', `${argument} has no variables`);
    return EnvEntries.parse(text, title).merged(imported);
  });
  host.stdout.write(`${argument} still has the values as plain text, so remove them from it.\n`);
  if (file.inUse && !isEncrypted(file.inUse))
    for (const warning of await lostVariables(file.inUse, imported.names)) host.progress.warn(warning);
  for (const service of await file.readersOf(resolve(directory, argument)))
    host.progress.warn(
      `${service} still reads ${argument}. Change that \`env_file\` to .env, which ${title} replaces in a deploy.`,
    );
}

/** It creates the file, unless the app would lose the variables of another. */
async function update(request: Request, change: (text: string) => Promise<EnvEntries>): Promise<void> {
  const { file, title, directory, host, scope } = request;
  const opened = existsSync(file.path) || file.inUse ? await open(request) : undefined;
  const { text, names } = EnvEntries.parse((await change(opened?.text ?? '')).text, title);
  const selecting = names.find((name) => ['COMPOSE_FILE', 'COMPOSE_PROJECT_NAME'].includes(name));
  if (selecting)
    throw new CliError(
      'FILE_UNFIT',
      `${selecting} cannot be encrypted, because every command needs it to find the app`,
      {
        advice: 'Remove that line, and use --file, or `name` in the Compose file.',
      },
    );
  if (text === (opened?.text ?? '')) return void host.stdout.write(`${title} is unchanged\n`);
  const now = existsSync(file.path) ? await open(request) : undefined;
  if (now?.text !== opened?.text)
    throw new CliError('FILE_UNFIT', `another program has changed ${title} in the meantime`, {
      advice: 'Repeat your change.',
    });
  if (now) {
    await now.write(text);
    return void host.stdout.write(`Updated ${title}. Commit it, and deploy.\n`);
  }
  const edited = await file.create(text);
  host.stdout.write(
    `Created ${title}${edited ? `, and named it in ${relative(directory, edited)}` : ''}. Commit it, and deploy.\n`,
  );
  host.print(
    msg`Its key is only in ${keysFile()}. Put the output of ${suggest(`secrets key${scope}`)} in your password manager.\n`,
  );
}

async function addKey(request: Request): Promise<void> {
  const { key, path } = await open(inherited(request), keysIn(await readSecret('Key', request.host)));
  await storeKey(key, path);
  request.host.stdout.write(
    `The key opens ${relative(request.directory, path)}, and is now in ${keysFile()}.\n`,
  );
}

async function rotateKey(request: Request): Promise<void> {
  const { title, host, scope } = request;
  const { path, text } = await open(request);
  await EncryptedFile.withNewKey(path, text);
  host.print(
    msg`${title} has a new key. Commit it, and give the output of ${suggest(`secrets key${scope}`)} to your team and pipelines.\n`,
  );
  host.stdout.write('The old key still opens earlier commits, so change the values too.\n');
}
