import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { builtInText } from './built-in-template.ts';
import { type ConfigurationValues, exampleValues, renderConfiguration } from './render.ts';

const INCLUDE = /^ *\{\{> .*\n/m;

const render = (text: string, values: Partial<ConfigurationValues> = {}) =>
  renderConfiguration({ file: 'own.hbs', text }, { ...exampleValues, ...values });

it('contains every partial, and leaves only the servers to include', () => {
  const directory = new URL('partials/', import.meta.url);
  for (const name of readdirSync(directory)) {
    const pieces = readFileSync(new URL(name, directory), 'utf8').split(INCLUDE);
    for (const piece of pieces) expect(builtInText, name).toContain(piece);
  }
  expect(new Set(builtInText.match(/\{\{>.*/g))).toEqual(new Set(['{{> servers}}']));
});

it('lets a service without settings skip no rule that could reject its request', () => {
  const [, skipped = ''] = /http-request allow .*?\n(.*?)\n(frontend|backend) /s.exec(builtInText) ?? [];
  expect(skipped.match(/http-request (deny|return|reject|redirect|auth)\b.*/g)).toEqual([
    'http-request deny status 500 if { var(txn.settings) -m found }',
  ]);
});

it('skips no rule in a changed copy', () => {
  const skip = /http-(request|response) allow/;
  expect(render(builtInText)).toMatch(skip);
  expect(render(builtInText.replace('  use_backend ', '  http-request deny\n$&'))).not.toMatch(skip);
});

it('aborts on close in no backend if that is turned off', () => {
  expect(render(builtInText)).toContain('option abortonclose');
  expect(render(builtInText, { abortOnClose: false })).not.toContain('option abortonclose');
});

it('has no Lua action after the response, which would run inside the one that sends a reply', () => {
  expect(builtInText).not.toMatch(/http-after-response lua\./);
});
