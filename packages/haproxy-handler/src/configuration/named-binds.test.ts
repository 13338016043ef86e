import { expect, it } from 'vitest';
import { exampleValues, makeConfiguration } from './render.ts';
import { builtInTemplate } from './templates.ts';

const sections = new Set([...exampleValues.sections, 'internal*:80', 'shop*3000', 'db*5432']);

function make(text: string, stamp = 1) {
  const holders = new Map(['shop', 'db'].map((service) => [service, { socket: `/name.${service}`, stamp }]));
  return makeConfiguration({ file: 'own', text }, { ...exampleValues, sections }, [], holders);
}

function frontends(template: string) {
  const parts = make(template).text.split(/^frontend /m);
  return ['shop:3000', 'db:5432'].map(
    (name) => parts.find((part) => part.includes(`name ${name}`))?.split(' ')[0],
  );
}

it('binds the sockets in the frontend for names', () => {
  expect(frontends(builtInTemplate.text)).toEqual(['rollcall:names', 'rollcall:names']);
});

it('binds them where a template without that frontend has always received the calls', () => {
  const earlier = builtInTemplate.text.replace('frontend rollcall:names', 'frontend other');
  expect(frontends(earlier)).toEqual(['internal', 'tcp-5432']);
});

it('leaves them out of a template without calls by name', () => {
  expect([...make('backend web\n').backendsAndPorts]).toEqual(['web']);
});

it('reloads when a holder has restarted', () => {
  expect(make(builtInTemplate.text, 2).fingerprint).not.toBe(make(builtInTemplate.text).fingerprint);
});
