import { createHash } from 'node:crypto';
import {
  BACKUP_IMAGE,
  CliError,
  commandLine,
  commandOf,
  type Engine,
  type Environment,
  exposedPorts,
  type ImageContent,
  isWrapped,
  type ListedImage,
  type LocalImage,
  MADE_FROM,
  msg,
  NO_PORT,
  parseWrapLabel,
  type Spec,
  serviceFlag,
  type Text,
  variablesOf,
  type WrapLabel,
  wrapLabels,
} from '@rollcall/deploy';
import { findRuntimeSource, RUNTIME_SOURCE } from '@rollcall/deploy/internal';
import { impliedPort, PORT } from '../node-config.ts';
import { DEFERRED_IMAGE, defer, type ImageHost } from '../obtain.ts';
import { requireImage } from '../require-image.ts';
import { architectureWarning } from './architecture.ts';
import { type AppPort, createRecipe, RUNTIME_IMAGE } from './wrap-recipe.ts';
import { chooseTag } from './wrap-tag.ts';

export { MADE_FROM, RUNTIME_IMAGE };

const lastTasks = new WeakMap<Engine, Promise<unknown>>();

/** Concurrent services would otherwise each obtain the runtime, and take the tag of a shared image from each other. */
function inTurn<T>(engine: Engine, task: () => Promise<T>): Promise<T> {
  const running = lastTasks.get(engine)?.then(task, task) ?? task();
  lastTasks.set(engine, running);
  return running;
}

export interface WrapOptions {
  /** The app's port, or `none`. Without it, the image must specify the port. */
  readonly port?: AppPort | undefined;
  /** The name of the new image. */
  readonly tag?: string | undefined;
  /** Set by `up` and `deploy`, where the user did not request the image. */
  readonly isAutomatic?: boolean;
  /** The containers specify their command, so the image needs none. */
  readonly hasCommand?: boolean;
  /** See `Spec.hasBackupTools`. */
  readonly hasBackupTools?: boolean | undefined;
  /** Returns a command that sets the port, for an error message. */
  readonly commandFor: (port: AppPort) => Text;
  readonly host: ImageHost;
}

export interface Wrapped {
  readonly id: string;
  readonly tag: string;
  /** The image already existed. */
  readonly isReused: boolean;
}

/**
 * Returns the ID of the image to create nodes from: the named image, or its wrapped version if it lacks the runtime
 * and the engine cannot mount that.
 *
 * @param spec the spec of the nodes
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function nodeImage(
  engine: Engine,
  spec: Pick<Spec, 'image' | 'env' | 'service' | 'hasBackupTools' | 'command' | 'entrypoint'>,
  host: ImageHost,
): Promise<string> {
  const { image, env, service, hasBackupTools, command, entrypoint } = spec;
  const id = await requireImage(engine, image, host);
  if (id === DEFERRED_IMAGE) return id;
  if (!hasBackupTools && (await engine.hasRuntime(id))) {
    const current = (await rewrapIfStale(engine, image, host)) ?? id;
    if (await mayHaveForeignRuntime(engine, current)) {
      host.progress.warn(
        `${image} may contain a runtime from Docker Hub, because a version before 0.2.0 wrapped it. ` +
          'Deploy the original image, or wrap that again.',
      );
    }
    return current;
  }
  const options: WrapOptions = {
    commandFor: (port) => commandLine(`up${serviceFlag(service)} --image ${image} -e ${PORT}=${port}`),
    port: configuredPort(env),
    isAutomatic: true,
    hasCommand: Boolean(command?.length || entrypoint || env['ROLLCALL_COMMAND']?.trim()),
    hasBackupTools,
    host,
  };
  const source = hasBackupTools ? undefined : await mountedRuntime(engine, host);
  if (source !== undefined) {
    if (source !== DEFERRED_IMAGE) await requireFit(engine, image, source, options);
    return id;
  }
  const wrapped = await wrap(engine, image, options);
  if (!wrapped.isReused)
    host.progress.print(`  added ${addition(hasBackupTools)} to ${image} as ${wrapped.tag}\n`);
  return wrapped.id;
}

/** Like `findRuntimeSource`, but obtains the image if the engine lacks it. */
export function mountedRuntime(engine: Engine, host: ImageHost): Promise<string | undefined> {
  return inTurn(engine, async () => {
    if (!(await engine.canMountRuntime?.())) return undefined;
    if (host.deferredImages?.has(RUNTIME_SOURCE)) return DEFERRED_IMAGE;
    const [named, found] = await Promise.all([
      engine.imageId(RUNTIME_SOURCE),
      findRuntimeSource(engine, host.app),
    ]);
    if (found && !named) return found;
    const id = await requireImage(engine, RUNTIME_SOURCE, host);
    if (id === named) return found;
    return id === DEFERRED_IMAGE ? id : await findRuntimeSource(engine, host.app);
  });
}

const addition = (hasBackupTools = false) => (hasBackupTools ? 'the backup tools' : 'the Rollcall runtime');

/** Whether an image, or one that it is built on, was wrapped without `WrapLabel.hasLocalRuntime`. */
export async function mayHaveForeignRuntime(engine: Engine, image: string): Promise<boolean> {
  const labels = (await engine.finishedImage(image))?.config.Labels;
  return labels?.[MADE_FROM] !== undefined && !parseWrapLabel(labels)?.hasLocalRuntime;
}

/**
 * Adds the runtime to an image. An identical earlier result is reused.
 *
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`, `NAME_TAKEN`
 */
export async function wrap(engine: Engine, name: string, options: WrapOptions): Promise<Wrapped> {
  return await inTurn(engine, () => wrapNow(engine, name, options));
}

async function wrapNow(engine: Engine, name: string, options: WrapOptions): Promise<Wrapped> {
  // `nodeImage` has just done this.
  if (!options.isAutomatic) await requireImage(engine, name, options.host);
  const { hasBackupTools } = options;
  const runtimeImage = hasBackupTools ? BACKUP_IMAGE : RUNTIME_IMAGE;
  const runtimeId = await requireImage(engine, runtimeImage, options.host);
  // A dry run plans with the original, which has the same volumes and variables.
  const original = { id: name, tag: name, isReused: true };
  const step = `add ${addition(hasBackupTools)} to ${name}`;
  const isDeferred = () => defer(hasBackupTools ? step : name, step, options.host);
  if (runtimeId === DEFERRED_IMAGE && isDeferred()) return original;
  const [{ image, content, runtime, port }, listed] = await Promise.all([
    requireFit(engine, name, runtimeImage, options),
    engine.images(),
  ]);
  const recipe = createRecipe(image, runtimeImage, port);
  const inputs = createHash('sha256')
    .update(JSON.stringify([content.digest, runtime.digest, recipe.dockerfile, [...recipe.files]]))
    .digest('hex');
  const { tag, isAutomatic } = await chooseTag(engine, name, content, options);
  const label = { finishedId: image.id, runtimeId, dockerfile: recipe.dockerfile, tag, inputs, isAutomatic };
  const existing = await findWrapped(engine, listed, label);
  if (existing !== undefined) {
    if (!options.host.deferredImages && (await engine.imageId(tag)) !== existing)
      await engine.tagImage(existing, tag);
    return { id: existing, tag, isReused: true };
  }
  if (isDeferred()) return original;
  const id = await engine.buildImage(
    tag,
    recipe,
    wrapLabels({ ...label, source: name, content: content.digest, hasLocalRuntime: true }),
  );
  return { id, tag, isReused: false };
}

/** Checks that an image can run as a node. @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT` */
async function requireFit(engine: Engine, name: string, runtimeImage: string, options: WrapOptions) {
  const { hasBackupTools, hasCommand, host } = options;
  const [image, content, runtime] = await Promise.all([
    engine.finishedImage(name),
    requireContent(engine, name),
    requireContent(engine, runtimeImage),
  ]);
  if (!image)
    throw new CliError('IMAGE_ABSENT', `the image "${name}" was removed while this command was running`);
  if (!hasBackupTools && !hasCommand && commandOf(image.config).length === 0) {
    throw new CliError('IMAGE_UNFIT', `the image "${name}" has no command`, {
      advice: 'Add an ENTRYPOINT or a CMD to its Dockerfile.',
    });
  }
  const port: AppPort | undefined = hasBackupTools ? NO_PORT : resolvePort(image, name, options);
  const warning = architectureWarning(name, content, runtime, await engine.architecture());
  if (warning !== undefined) host.progress.warn(warning);
  return { image, content, runtime, port };
}

async function requireContent(engine: Engine, name: string): Promise<ImageContent> {
  const content = await engine.imageContent(name);
  if (content) return content;
  throw new CliError('IMAGE_ABSENT', `the image "${name}" was removed while this command was running`);
}

/** The ID of an image with the same inputs. Its tag may have moved to one that was wrapped with another port. */
async function findWrapped(
  engine: Engine,
  images: readonly ListedImage[],
  wanted: WrapLabel,
): Promise<string | undefined> {
  for (const { id, labels } of images) {
    const { inputs, tag, isAutomatic, hasLocalRuntime } = parseWrapLabel(labels) ?? {};
    const isSame = inputs === wanted.inputs && tag === wanted.tag && isAutomatic === wanted.isAutomatic;
    if (isSame && hasLocalRuntime && (await isWrapped(engine, id, labels))) return id;
  }
  return undefined;
}

/** Wraps an image again if its runtime may be another. Returns undefined if that is unnecessary or impossible. */
async function rewrapIfStale(engine: Engine, name: string, host: ImageHost): Promise<string | undefined> {
  const made = await engine.finishedImage(name);
  const label = parseWrapLabel(made?.config.Labels);
  if (!made || label?.tag !== name) return undefined;
  const currentRuntime = host.deferredImages?.has(RUNTIME_IMAGE)
    ? DEFERRED_IMAGE
    : await engine.imageId(RUNTIME_IMAGE);
  if (currentRuntime === undefined || (currentRuntime === label.runtimeId && label.hasLocalRuntime))
    return undefined;
  // After a fully cached rebuild, the original has the same name and content, but another ID.
  const { source = label.finishedId } = label;
  const original = (await engine.imageContent(source))?.digest === label.content ? source : label.finishedId;
  if ((await engine.imageId(original)) === undefined) return undefined;
  if (!(await isWrapped(engine, made.id, made.config.Labels))) return undefined;
  const commandFor = (port: AppPort) => commandLine(`wrap IMAGE --tag ${name} --port ${port}`);
  const port = configuredPort(variablesOf(made.config));
  return (await wrap(engine, original, { tag: name, commandFor, port, host })).id;
}

function configuredPort({ [PORT]: port }: Environment): AppPort | undefined {
  return port === NO_PORT ? NO_PORT : Number(port) || undefined;
}

/**
 * Returns undefined if the image or each container sets the variable. A service's port is not built into an
 * automatic wrap, so that a web service and its worker share one image.
 */
function resolvePort(
  { config }: LocalImage,
  name: string,
  { port, commandFor, isAutomatic }: WrapOptions,
): AppPort | undefined {
  if (port !== undefined && !isAutomatic) return port;
  const implied = impliedPort(config);
  if (implied || port !== undefined || variablesOf(config)[PORT]) return implied;
  const ports = exposedPorts(config);
  const why = ports.length === 0 ? 'exposes no port' : `exposes several ports: ${ports.join(', ')}`;
  throw new CliError('IMAGE_UNFIT', `cannot determine the app's port: the image "${name}" ${why}`, {
    advice: [
      msg`Specify the port, as in \`${commandFor(8000)}\`.`,
      msg`For an app that serves no requests, such as a queue worker, use \`${commandFor(NO_PORT)}\`.`,
    ],
  });
}
