import { buildText, CliError, isCurrent, msg, suggest } from '@rollcall/deploy';
import {
  dependentContainers,
  foreignArchitecture,
  loadArchive,
  obtainImage,
  ownNames,
  readArchivedImages,
  VERSION,
  wantedBuild,
  writeArchive,
} from '@rollcall/drivers';
import { filePath } from '../options/common-options.ts';
import { required, single } from '../options/options.ts';
import { type CommandHost, defineCommand } from './command.ts';

/** The images that commands obtain on their own, without the `rollcall/` prefix. */
const NEEDED = ['haproxy', 'webapp', 'sidecar', 'runtime', 'backup', 'monitor'];

type Action = (file: string | undefined, host: CommandHost) => Promise<void>;

const actions = new Map<string, Action>([
  ['save', save],
  ['load', load],
  ['remove', remove],
]);

export const images = defineCommand({
  usage: 'images <action> [file]',
  summary: "Save, load or remove Rollcall's own images",
  details: [
    "Commands obtain Rollcall's images automatically: they pull them from the registry in ROLLCALL_REGISTRY, " +
      'or build them. Use save and load for a host that can do neither. Use remove before you uninstall ' +
      'Rollcall; it keeps the images that you built.',
  ],
  options: {
    action: required(
      single({
        description: 'save, load or remove',
        allowed: 'save, load or remove',
        read: (text) => actions.get(text),
      }),
    ),
    file: filePath({ description: 'Archive to write or read' }),
  },
  examples: [
    ['Save the images', 'rollcall images save rollcall.tar.gz'],
    ['Load them on an offline host', 'rollcall images load rollcall.tar.gz'],
    ['Remove them, after rollcall down', 'rollcall images remove'],
  ],
  locks: false,
  async run({ action, file }, host) {
    await action(file, host);
  },
});

async function save(file: string | undefined, host: CommandHost): Promise<void> {
  const path = requiredFile(file, 'save');
  const engine = await host.connect();
  for (const name of NEEDED) await obtainImage(engine, `rollcall/${name}`, host);
  const { progress } = host;
  progress.waiting(path);
  await writeArchive(path, await engine.saveImages(NEEDED.map((name) => `rollcall/${name}:latest`)));
  progress.end();
  host.stdout.write(`saved the images of version ${VERSION} to ${path}\n`);
}

async function load(file: string | undefined, host: CommandHost): Promise<void> {
  const path = requiredFile(file, 'load');
  const archived = await readArchivedImages(path);
  const missing = NEEDED.filter((name) => !archived.some((image) => image.name === name));
  if (missing.length > 0) {
    const names = missing.map((name) => `rollcall/${name}`).join(', ');
    throw new CliError('FILE_UNFIT', `${path} does not contain ${names}`, { advice: SAVE_AGAIN });
  }
  for (const image of archived) {
    const wanted = await wantedBuild(image.name, host);
    if (isCurrent(image, wanted)) continue;
    throw new CliError(
      'FILE_UNFIT',
      `${path} contains images of version ${buildText(image)}, but this is Rollcall ${buildText(wanted)}`,
      {
        advice: SAVE_AGAIN,
      },
    );
  }
  const engine = await host.connect();
  const native = await engine.architecture();
  const foreign = foreignArchitecture(archived, native);
  if (foreign !== undefined) {
    host.progress.warn(
      msg`${path} has images for ${foreign}, but the engine runs on ${native}. They only run there with emulation; for native images, run ${suggest('images save')} with an ${native} engine.`,
    );
  }
  const { progress } = host;
  progress.waiting(path);
  await loadArchive(engine, path, archived);
  progress.end();
  host.stdout.write(`loaded the images of version ${VERSION}\n`);
}

const SAVE_AGAIN = msg`Create the archive with ${suggest('images save FILE')} of version ${VERSION}, installed from the same package or commit.`;

async function remove(file: string | undefined, host: CommandHost): Promise<void> {
  if (file !== undefined) throw new CliError('USAGE', '`images remove` takes no file');
  const engine = await host.connect();
  const [all, containers, kept = []] = await Promise.all([
    engine.images(),
    engine.containers(),
    engine.files?.kept(),
  ]);
  const names = ownNames(all);
  const users = dependentContainers(names, all, [...containers, ...kept]);
  if (users.length > 0) {
    throw new CliError('IMAGE_IN_USE', `Rollcall's images are in use by containers: ${users.join(', ')}`, {
      advice: msg`Remove clusters with ${suggest('down')}, and other containers with \`docker rm\`.`,
    });
  }
  for (const name of names) await engine.removeImage(name);
  host.stdout.write(names.length === 0 ? 'no Rollcall images found\n' : `removed ${names.join(', ')}\n`);
}

function requiredFile(file: string | undefined, action: string): string {
  if (file !== undefined) return file;
  throw new CliError('USAGE', 'FILE is missing', {
    advice: msg`For example: ${suggest(`images ${action} rollcall.tar.gz`)}.`,
  });
}
