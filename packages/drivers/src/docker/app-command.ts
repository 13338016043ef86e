/**
 * Turns a command and an entrypoint into a node's variables. The container's own ENTRYPOINT and CMD cannot carry them:
 * the first is Rollcall's init, and the second would run instead of the node.
 */
import {
  CliError,
  type Environment,
  entrypointOf,
  type ImageConfig,
  originalEntrypoint,
  type Spec,
  variablesOf,
} from '@rollcall/deploy';

const COMMAND = 'ROLLCALL_COMMAND';
const INIT = ['/init', '/opt/rollcall/init'];
const WRAPPED_LABEL = 'rollcall.wrapped';

type CommandSpec = Pick<Spec, 'env' | 'command' | 'entrypoint'>;

/** @throws CliError `USAGE` if a service would have two commands, or none */
export function requireOneCommand({ env, command, entrypoint }: CommandSpec): void {
  const hasVariable = Boolean(env[COMMAND]?.trim());
  if (command && hasVariable) {
    throw new CliError('USAGE', `the service would have two commands: the one after -- and ${COMMAND}`, {
      advice: `Remove one of them, with --env-rm ${COMMAND} or --command-rm.`,
    });
  }
  if (entrypoint === '' && !command && !hasVariable) {
    throw new CliError(
      'USAGE',
      '--entrypoint "" needs a command, because it also discards the image\'s CMD',
      {
        advice: 'Add the command after --, or use --entrypoint-rm.',
      },
    );
  }
}

/** Whether the container must not inherit its image's CMD, which would run instead of the node. */
export function dropsCmd(spec: CommandSpec, image: ImageConfig): boolean {
  const isOverridden = spec.command !== undefined || spec.entrypoint !== undefined;
  return (isOverridden ? nodeCmd(image) : appCmd(spec, image)) !== undefined;
}

/** If ROLLCALL_COMMAND specifies the app, the CMD has another purpose, such as a setup script that runs /init. */
function appCmd({ env }: CommandSpec, image: ImageConfig): readonly string[] | undefined {
  return { ...variablesOf(image), ...env }[COMMAND]?.trim() ? undefined : nodeCmd(image);
}

/** The CMD of an image that is built on a node image, unless it visibly starts the node itself. */
function nodeCmd(image: ImageConfig): readonly string[] | undefined {
  const words = image.Cmd ?? [];
  const startsNode = words.flatMap((word) => word.split(/[\s;&]+/)).some((word) => INIT.includes(word));
  return startsWithInit(image) && words.length > 0 && !startsNode ? words : undefined;
}

/**
 * The variables that make a node start its app as `docker run` would with the spec's command and entrypoint.
 *
 * @throws CliError `IMAGE_UNFIT` if the command needs an ENTRYPOINT that the image does not record
 */
export function commandVariables(spec: CommandSpec & Pick<Spec, 'image'>, image: ImageConfig): Environment {
  const { entrypoint, env } = spec;
  const original = originalEntrypoint(image);
  const line = env[COMMAND]?.trim() ? env[COMMAND] : undefined;
  if (entrypoint !== undefined) {
    const words = [...(entrypoint === '' ? [] : [entrypoint]), ...(spec.command ?? [])];
    return {
      [COMMAND]: [...words.map(quote), ...(line ? [line] : [])].join(' '),
      ...(original?.length && { ROLLCALL_ENTRYPOINT: 'off' }),
    };
  }
  const command = spec.command ?? appCmd(spec, image);
  if (!command) return {};
  return { [COMMAND]: [...recordedEntrypoint(spec, image), ...command].map(quote).join(' ') };
}

/**
 * The words that `docker run` would put before a command in the image without Rollcall's init.
 *
 * @throws CliError `IMAGE_UNFIT` if the image does not record them
 */
export function appEntrypoint(
  spec: Pick<Spec, 'entrypoint' | 'command' | 'extras' | 'image'>,
  image: ImageConfig,
): string[] {
  const { entrypoint, command = [], extras: { entrypointArguments = [] } = {} } = spec;
  if (entrypoint === undefined)
    return startsWithInit(image) ? recordedEntrypoint(spec, image) : entrypointOf(image);
  // `rollcall up` may have replaced the app file's command.
  const areCurrent = entrypointArguments.every((word, index) => word === command[index]);
  return entrypointOf({ Entrypoint: [entrypoint, ...(areCurrent ? entrypointArguments : [])] });
}

function startsWithInit(image: ImageConfig): boolean {
  const entrypoint = entrypointOf(image);
  return entrypoint.length === 1 && INIT.includes(entrypoint.join());
}

function recordedEntrypoint(spec: Pick<Spec, 'image'>, image: ImageConfig): string[] {
  const original = originalEntrypoint(image);
  if (original || image.Labels?.[WRAPPED_LABEL] === undefined) return original ?? [];
  const problem = `the image "${spec.image}" was wrapped by an earlier version, which did not record its ENTRYPOINT`;
  throw new CliError('IMAGE_UNFIT', problem, {
    advice:
      'Use the original image, or specify the entrypoint: --entrypoint PROGRAM, or --entrypoint "" for none.',
  });
}

/** Escapes an argument for images/runtime/build/in-container.c, which splits a command line as xargs does. */
function quote(word: string): string {
  return word === '' ? "''" : word.replace(/[\s'"\\]/g, '\\$&');
}
