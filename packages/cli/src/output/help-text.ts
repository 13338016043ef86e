import { COMMAND } from './text.ts';

export interface HelpEntry {
  /** A command, an argument or an option, as it is typed. */
  readonly term: string;
  readonly text: string;
}

export interface HelpSection {
  readonly heading: string;
  readonly entries: readonly HelpEntry[];
}

export interface HelpPage {
  readonly usage: string;
  readonly paragraphs: readonly string[];
  readonly sections: readonly HelpSection[];
  readonly examples: readonly (readonly [comment: string, commandLine: string])[];
}

const WIDTH_MAX = 110;
/** A longer term gets a line of its own, so that it does not squeeze every description. */
const TERM_WIDTH_MAX = 28;

/** Formats a help page for a terminal. Examples are never wrapped, so they can be copied. */
export function helpText({ usage, paragraphs, sections, examples }: HelpPage, columns: number): string {
  const width = Math.min(columns, WIDTH_MAX);
  const isShortIndented = sections.some(({ entries }) => entries.some(({ term }) => /^-\w/.test(term)));
  const aligned = (term: string) => (isShortIndented && /^--\S/.test(term) ? `    ${term}` : term);
  const lengths = sections.flatMap(({ entries }) => entries.map(({ term }) => aligned(term).length));
  const termWidth = Math.max(0, ...lengths.filter((length) => length <= TERM_WIDTH_MAX));
  const indent = ' '.repeat(termWidth + 4);
  const entryText = ({ term, text }: HelpEntry) => {
    const start = `  ${aligned(term)}  `;
    const lead = start.length > indent.length ? `${start.trimEnd()}\n${indent}` : start.padEnd(indent.length);
    return lead + wrap(typed(text), width - indent.length).join(`\n${indent}`);
  };
  const exampleTexts = examples.map(([comment, line]) => `  # ${comment}\n  ${typed(line)}`);
  const blocks = [
    `Usage: ${typed(usage)}`,
    ...paragraphs.map((paragraph) => wrap(typed(paragraph), width).join('\n')),
    `Examples:\n${exampleTexts.join('\n\n')}`,
    ...sections.map(({ heading, entries }) => [`${heading}:`, ...entries.map(entryText)].join('\n')),
  ];
  return `${blocks.join('\n\n')}\n`;
}

/** Breaks at spaces, but keeps "[default:" with the word after it. */
function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(/(?<!\[default:) /)) {
    const joined = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && joined.length <= width) lines[lines.length - 1] = joined;
    else lines.push(word);
  }
  return lines;
}

/** Help is constant text that concerns no cluster, so its commands only need the program's name. */
function typed(text: string): string {
  return text.replaceAll(/(?<=^|`)rollcall /g, () => `${COMMAND} `);
}
