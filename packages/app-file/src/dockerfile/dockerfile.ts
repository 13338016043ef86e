/** Reads what `init` needs from a Dockerfile. */

import { posix } from 'node:path';
import { expandWord, instructionsOf } from '@rollcall/images/internal';

interface CopiedPath {
  /** In the build context. */
  readonly source: string;
  /** It is relative if it depends on the base image's working directory. */
  readonly destination: string;
  /** It was copied into another stage, from which this one takes a result. */
  readonly isFromStage: boolean;
}

const DEPENDENCIES = /node_modules|vendor|venv|site-packages/;

export interface DockerfileFacts {
  /** What reaches the stage from the build context. */
  readonly copies: readonly CopiedPath[];
  /** The image that the stage is ultimately built from. */
  readonly baseImage: string;
  /** The TCP ports of the stage's EXPOSE instructions, in order. Those of the base image are unknown. */
  readonly ports: readonly number[];
  /** The words of the stage's CMD; empty if it has none. */
  readonly command: string;
  /** The same for its ENTRYPOINT. */
  readonly entrypoint: string;
  /** Its WORKDIR, which is relative if it depends on the base image's. */
  readonly directory: string;
  /** Those of its ENV instructions. */
  readonly environment: ReadonlyMap<string, string>;
  /** The paths that any stage copies from the build context. */
  readonly sources: readonly string[];
}

interface Stage {
  readonly name: string | undefined;
  readonly baseImage: string;
  readonly ports: number[];
  readonly copies: CopiedPath[];
  directory: string;
  command: string;
  entrypoint: string;
  readonly variables: Map<string, string>;
  readonly environment: Map<string, string>;
}

/** @param target the name of a stage; the default is the last one */
export function parseDockerfile(text: string, target?: string): DockerfileFacts {
  const globals = new Map<string, string>();
  const stages: Stage[] = [];
  const sources: string[] = [];
  const stageNamed = (name: string | undefined) =>
    stages.find((each) => name !== undefined && each.name === name.toLowerCase());
  for (const { keyword: instruction, flags, words: all, isDeferred } of instructionsOf(text)) {
    if (isDeferred) continue;
    const stage = stages.at(-1);
    const variables = stage?.variables ?? globals;
    const words = all.map((word) => expandWord(word, instruction === 'FROM' ? globals : variables));
    if (instruction === 'FROM') {
      const [image = '', , name] = words;
      const parent = stageNamed(image);
      stages.push({
        name: name?.toLowerCase(),
        baseImage: parent?.baseImage ?? image,
        ports: [...(parent?.ports ?? [])],
        command: parent?.command ?? '',
        entrypoint: parent?.entrypoint ?? '',
        copies: [...(parent?.copies ?? [])],
        directory: parent?.directory ?? '.',
        variables: new Map(parent?.variables),
        environment: new Map(parent?.environment),
      });
    } else if (instruction === 'EXPOSE') stage?.ports.push(...words.flatMap(tcpPort));
    else if (/^(CMD|ENTRYPOINT)$/.test(instruction) && stage)
      stage[instruction === 'CMD' ? 'command' : 'entrypoint'] = expandWord(all.join(' '), variables).replace(
        /^\[|,\s*|\]$/g,
        ' ',
      );
    else if (instruction === 'ARG' || instruction === 'ENV') {
      for (const [name, value] of assignments(instruction, words, globals)) {
        variables.set(name, value);
        if (instruction === 'ENV') stage?.environment.set(name, value);
      }
    } else if (stage && instruction === 'WORKDIR') stage.directory = pathIn(stage, words.join(' '));
    else if (stage && /^(COPY|ADD)$/.test(instruction)) {
      const paths = words.flatMap((word) => word.replace(/^\[|\]$/g, '').split(',')).filter(Boolean);
      const destination = pathIn(stage, paths.pop() ?? '.');
      const from = flags.find((word) => word.startsWith('--from='))?.slice('--from='.length);
      if (from === undefined) {
        sources.push(...paths);
        stage.copies.push(...paths.map((source) => ({ source, destination, isFromStage: false })));
      } else if (!DEPENDENCIES.test(paths.join())) {
        const inputs = new Set(
          (stageNamed(from) ?? stages[Number(from)])?.copies.map(({ source }) => source),
        );
        stage.copies.push(...[...inputs].map((source) => ({ source, destination, isFromStage: true })));
      }
    }
  }
  const {
    baseImage = '',
    ports = [],
    copies = [],
    command = '',
    entrypoint = '',
    directory = '.',
    environment = new Map(),
  } = stageNamed(target) ?? stages.at(-1) ?? {};
  return {
    baseImage,
    ports: [...new Set(ports)],
    command,
    entrypoint,
    directory,
    environment,
    copies,
    sources,
  };
}

function pathIn({ directory }: Stage, path: string): string {
  return posix.isAbsolute(path) ? path : posix.join(directory, path);
}

function assignments(
  instruction: 'ARG' | 'ENV',
  words: readonly string[],
  globals: ReadonlyMap<string, string>,
): [string, string][] {
  const [first = '', ...rest] = words;
  if (instruction === 'ENV' && !first.includes('=')) return [[first, rest.join(' ')]];
  return words.map((word) => {
    const [name = '', ...value] = word.split('=');
    return [name, value.length > 0 ? value.join('=') : (globals.get(name) ?? '')];
  });
}

function tcpPort(word: string): number[] {
  const port = Number(/^(\d+)(?:\/tcp)?$/i.exec(word)?.[1]);
  return port >= 1 && port <= 65_535 ? [port] : [];
}
