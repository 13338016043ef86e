/** Reads a Dockerfile without building it: https://docs.docker.com/reference/dockerfile/ */

import { DockerfileParser, ModifiableInstruction } from 'dockerfile-ast';

export interface Instruction {
  /** In upper case. */
  readonly keyword: string;
  /** Such as `--from=build`. */
  readonly flags: readonly string[];
  /** The other arguments, with their quotes and variables. */
  readonly words: readonly string[];
  /** It follows ONBUILD, so it runs in the stages that are built from this one. */
  readonly isDeferred: boolean;
}

const WORD = /(?:"[^"]*"|'[^']*'|\S)+/g;
const HEREDOC = /^<<-?(["']?)([^<]+)\1$/;
/** Compose doubles the dollar signs of an inline Dockerfile. */
const VARIABLE = /\$+(?:(\w+)|\{(\w+)(?::?([-+])([^{}]*))?\})/g;

/** Omits comments, line continuations and here-documents. */
export function instructionsOf(dockerfile: string): Instruction[] {
  const parsed = DockerfileParser.parse(normalized(dockerfile));
  return parsed.getInstructions().flatMap((instruction) => {
    // The library ignores quotes, both when it splits arguments and when it looks for here-documents.
    const flags = instruction instanceof ModifiableInstruction ? instruction.getFlags() : [];
    const [line = '', ...body] = [...flags, instruction.getArgumentsContent()].join(' ').split('\n');
    const all = [...(line.match(WORD) ?? [])];
    const delimiter = instruction.getTextContent().split('\n').at(-1)?.trim();
    const isDocument = all.some((word) => HEREDOC.exec(word)?.[2] === delimiter);
    const swallowed = body.length > 0 && !isDocument ? instructionsOf(body.join('\n')) : [];
    const isDeferred = instruction.getKeyword() === 'ONBUILD';
    const keyword = isDeferred ? (all.shift() ?? '').toUpperCase() : instruction.getKeyword();
    const start = [...all, ''].findIndex((word) => !word.startsWith('--'));
    const words = all.slice(start).filter((word) => !HEREDOC.test(word));
    return [{ keyword, flags: all.slice(0, start), words, isDeferred }, ...swallowed];
  });
}

/** The library misreads indented comments in a continued line, and `<< EOF`: https://github.com/rcjsuen/dockerfile-ast/issues/120 */
function normalized(dockerfile: string): string {
  const text = dockerfile.replace(/^\uFEFF|\r(?=\n)/g, '');
  const [directives = ''] = /^(?:[ \t]*#[ \t]*(?:syntax|escape|check)[ \t]*=.*\n)*/i.exec(text) ?? [];
  const rest = text.replace(/^[ \t]*(#.*)?\n/gm, '').replace(/(?<=\s)\d?(<<-?)[ \t]*(?=["']?[a-z_])/gi, '$1');
  return `${/escape\s*=\s*`/i.test(directives) ? '# escape=`\n' : ''}${rest}`;
}

/** Removes the quotes of a word, and replaces its variables. */
export function expandWord(word: string, variables: ReadonlyMap<string, string>): string {
  const expandInnermost = (text: string) =>
    text.replace(VARIABLE, (_, bare, braced, operator, other = '') => {
      const value = variables.get(bare ?? braced) ?? '';
      return operator === '+' ? value && other : value || other;
    });
  // One more pass for each default, because it can contain a variable.
  return [...word.matchAll(/[-+][^${}]*\$/g)].reduce(
    expandInnermost,
    expandInnermost(word.replace(/["']/g, '')),
  );
}

/**
 * Returns the images in a Dockerfile's `FROM` lines, excluding its own stage names. The last one is the
 * parent of the final image.
 */
export function imagesNamedByFrom(dockerfile: string): string[] {
  const stages = new Map<string, string>();
  const images: string[] = [];
  for (const { keyword, words } of instructionsOf(dockerfile)) {
    const [name, , stage] = words;
    if (keyword !== 'FROM' || !name) continue;
    const image = stages.get(name.toLowerCase()) ?? name;
    images.push(image);
    if (stage) stages.set(stage.toLowerCase(), image);
  }
  return images.filter((image, index) => images.lastIndexOf(image) === index);
}
