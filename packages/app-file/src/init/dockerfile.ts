/** Reads what `init` needs from a Dockerfile, without building it: https://docs.docker.com/reference/dockerfile/ */

export interface DockerfileFacts {
  /** The image that the stage is ultimately built from. */
  readonly baseImage: string;
  /** The TCP ports of the stage's EXPOSE instructions, in order. Those of the base image are unknown. */
  readonly ports: readonly number[];
  /** The words of the stage's CMD; empty if it has none. */
  readonly command: string;
  /** The paths that any stage copies from the build context. */
  readonly sources: readonly string[];
}

interface Stage {
  readonly name: string | undefined;
  readonly baseImage: string;
  readonly ports: number[];
  command: string;
  readonly variables: Map<string, string>;
}

/** @param target the name of a stage; the default is the last one */
export function parseDockerfile(text: string, target?: string): DockerfileFacts {
  const globals = new Map<string, string>();
  const stages: Stage[] = [];
  const sources: string[] = [];
  const stageNamed = (name: string | undefined) =>
    stages.find((each) => name !== undefined && each.name === name.toLowerCase());
  for (const [keyword = '', ...all] of instructions(text)) {
    const stage = stages.at(-1);
    const variables = stage?.variables ?? globals;
    const instruction = keyword.toUpperCase();
    const words = all
      .filter((word) => !word.startsWith('--'))
      .map((word) => expand(word, instruction === 'FROM' ? globals : variables));
    if (instruction === 'FROM') {
      const [image = '', , name] = words;
      const parent = stageNamed(image);
      stages.push({
        name: name?.toLowerCase(),
        baseImage: parent?.baseImage ?? image,
        ports: [...(parent?.ports ?? [])],
        command: parent?.command ?? '',
        variables: new Map(parent?.variables),
      });
    } else if (instruction === 'EXPOSE') stage?.ports.push(...words.flatMap(tcpPort));
    else if (instruction === 'CMD' && stage)
      stage.command = expand(all.join(' '), variables).replace(/^\[|,\s*|\]$/g, ' ');
    else if (instruction === 'ARG' || instruction === 'ENV') {
      for (const [name, value] of assignments(instruction, words, globals)) variables.set(name, value);
    } else if (/^(COPY|ADD)$/.test(instruction) && !all.some((word) => word.startsWith('--from'))) {
      sources.push(...words.slice(0, -1).map((word) => word.replace(/^\[|,$/g, '')));
    }
  }
  const { baseImage = '', ports = [], command = '' } = stageNamed(target) ?? stages.at(-1) ?? {};
  return { baseImage, ports: [...new Set(ports)], command, sources };
}

/** Returns the words of each instruction, without comments, line continuations and here-documents. */
export function instructions(text: string): string[][] {
  const continuation = /^#\s*escape\s*=\s*`/im.test(text) ? /`[ \t]*\n/g : /\\[ \t]*\n/g;
  return text
    .replace(/^[ \t]*(#.*)?\n/gm, '')
    .replace(continuation, '')
    .replace(/<<-?(["']?)([A-Za-z_]\w*)\1(.*)\n(?:.*\n)*?\t*\2$/gm, '$3')
    .split('\n')
    .map((line) => line.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []);
}

function expand(word: string, variables: ReadonlyMap<string, string>): string {
  return word
    .replace(/["']/g, '')
    .replace(
      /\$(?:(\w+)|\{(\w+)(?::?-([^}]*))?\})/g,
      (_, bare, braced, fallback = '') => variables.get(bare ?? braced) || fallback,
    );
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
