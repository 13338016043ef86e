import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { compileTemplate } from '@rollcall/templating';
import { DELIVERABLES } from '../deliverables.ts';
import type { Figures } from '../measures/measures.ts';
import { filesIn } from '../notebook.ts';
import { TOOL } from '../places.ts';
import { blockOf, linesWith, megabytes, seconds, shorter } from './excerpts.ts';

/** The figures are stored alongside the report, so that it can be regenerated without running the lab. */
export const FIGURES_FILE = 'figures.json';
const TEMPLATES = join(TOOL, 'report');
const SUFFIX = '.md.hbs';

/**
 * Renders README.md from the templates and the files and figures in a lab output directory.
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
    // The output is Markdown and the input is trusted, so nothing is escaped.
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

/** Reads the `README` template and its partials, keyed by name. */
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
