import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { marked } from 'marked';
import { expect, test } from 'vitest';
import { filesBelow, workspace } from './test-files.js';

/** A page's relative link targets, and its anchors as GitHub derives them from the headings. */
function parse(path: string): { links: string[]; anchors: string[] } {
  const links: string[] = [];
  const anchors: string[] = [];
  marked.walkTokens(marked.lexer(readFileSync(path, 'utf8')), (token) => {
    if ((token.type === 'link' || token.type === 'image') && !/^\w+:/.test(token.href))
      links.push(token.href);
    if (token.type === 'heading') {
      anchors.push(
        token.text
          .toLowerCase()
          .replaceAll(/[^\w -]/g, '')
          .replaceAll(' ', '-'),
      );
    }
  });
  return { links, anchors };
}

const files = [...filesBelow(workspace)];
const pages = new Map(files.filter((path) => path.endsWith('.md')).map((path) => [path, parse(path)]));

function resolves(path: string, anchor: string | undefined): boolean {
  return anchor === undefined ? existsSync(path) : pages.get(path)?.anchors.includes(anchor) === true;
}

/** Every relative link, with the absolute path of its target. */
const links = [...pages].flatMap(([page, { links }]) =>
  links.map((href) => {
    const [file, anchor] = href.split('#');
    return { page, href, anchor, target: file ? join(dirname(page), file) : page };
  }),
);

test('every relative link and anchor in Markdown resolves', () => {
  const broken = links.filter(({ target, anchor }) => !resolves(target, anchor));
  expect(links.length).toBeGreaterThan(100);
  expect(broken.map(({ page, href }) => `${relative(workspace, page)}: ${href}`)).toEqual([]);
});

test('every page of the manual is linked from its index', () => {
  const index = join(workspace, 'docs/README.md');
  const listed = [index, ...links.filter(({ page }) => page === index).map(({ target }) => target)];
  const manual = [...pages.keys()].filter((page) => page.startsWith(dirname(index)));
  expect(manual.filter((page) => !listed.includes(page))).toEqual([]);
});

test('every page that a message or comment refers to exists', () => {
  const sources = files.filter((path) => /\.(ts|js|c|lua|yaml|hbs|hcl)$/.test(path));
  const broken = sources.flatMap((source) =>
    [...readFileSync(source, 'utf8').matchAll(/(?<![\w/])(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]
      .filter(([, page = '', anchor]) => !resolves(join(workspace, page), anchor))
      .map(([reference]) => `${relative(workspace, source)}: ${reference}`),
  );
  expect(broken).toEqual([]);
});
