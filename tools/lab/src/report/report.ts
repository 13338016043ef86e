import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { compileTemplate } from '@rollcall/templating';
import { DELIVERABLES } from '../deliverables.ts';
import type { Figures } from '../measures/measures.ts';
import { filesIn } from '../notebook.ts';
import { TOOL } from '../places.ts';
import { blockOf, linesWith, megabytes, seconds, shorter } from './excerpts.ts';

/** In the report's directory, so that the report can be written from that alone. */
export const FIGURES_FILE = 'figures.json';
const TEMPLATES = join(TOOL, 'report');
const SUFFIX = '.md.hbs';

/**
 * The text of README.md in a directory where the lab was played: from the templates, its files and its figures, and
 * nothing else.
 * @throws TemplateError
 */
export async function reportOn(directory: string): Promise<string> {
  const figures: Figures = JSON.parse(await readFile(join(directory, FIGURES_FILE), 'utf8'));
  const sizes = await filesIn(directory);
  const texts = await textsIn(directory, [...sizes.keys()]);
  const { README = '', ...partials } = await readTemplates();
  const text = (path: string) => texts.get(path);
  const template = compileTemplate<object>(README, {
    file: `README${SUFFIX}`,
    // It is Markdown, of our own files.
    escape: (value) => value,
    partials,
    helpers: {
      file: (path: string) => text(path)?.trimEnd(),
      lines: (path: string, word: string) => linesWith(text(path) ?? '', word),
      servers: (path: string) => linesWith(blockOf(text(path) ?? '', 'backend web'), '  server '),
      blockIn: blockOf,
      shorter,
      megabytes,
      seconds,
      delivered,
    },
  });
  return template.render({ ...figures });
}

/** Links to a task's files. */
function delivered(task: number): string {
  const links = (DELIVERABLES[task] ?? []).map(({ path, shows }) => `[${shows}](${path})`);
  return `Files: ${links.join(', ')}.`;
}

/** `README` and what it includes, by their names. */
async function readTemplates(): Promise<Record<string, string>> {
  const names = (await readdir(TEMPLATES)).filter((name) => name.endsWith(SUFFIX));
  return Object.fromEntries(
    await Promise.all(
      names.map(async (name) => [
        name.slice(0, -SUFFIX.length),
        await readFile(join(TEMPLATES, name), 'utf8'),
      ]),
    ),
  );
}

async function textsIn(directory: string, paths: readonly string[]): Promise<Map<string, string>> {
  const readable = paths.filter((path) => !path.endsWith('.png'));
  return new Map(
    await Promise.all(
      readable.map(
        async (path): Promise<[string, string]> => [path, await readFile(join(directory, path), 'utf8')],
      ),
    ),
  );
}
