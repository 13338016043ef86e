import fc from 'fast-check';
import { expect, it } from 'vitest';
import { EnvEntries } from './env-entries.ts';

const parse = (text: string) => EnvEntries.parse(text, 'app.env');

it('changes a variable in its place, and keeps the other lines', () => {
  const entries = parse('# keys\nexport A = "one\nB=inside" # note\n\nC: $A\nD');
  expect(entries.names).toEqual(['A', 'C', 'D']);
  expect(entries.with('A', '$2').with('E', "it's").without('D').text).toBe(
    `# keys\nA='$2'\n\nC: $A\nE="it's"\n`,
  );
});

it('no value becomes another variable', () => {
  const value = fc.string({ unit: fc.constantFrom(...'a \n\r\\\'"#{$}=', '\nX=1') });
  fc.assert(
    fc.property(value, value, (a, b) => {
      const { text } = new EnvEntries().with('A', a).with('B', b);
      expect(parse(text)).toMatchObject({ names: ['A', 'B'], text });
    }),
  );
});

it.each([
  'B="hunter2',
  "B= 'hunter2",
  'hunter2 !',
  'B=a$Hunter2',
  'B="a"hunter2',
  'B=hunter2${',
  'B="${hunter2!"',
  'B=hunter2\0',
])('rejects %j by its number', (line) => {
  expect(() => parse(`A='1\n2'\n${line}\n`)).toThrow(/^app.env: line 3 is not a valid NAME=VALUE$/);
});

it('imports a new variable before the one that refers to it', () => {
  expect(parse('URL=old\nB=$URL').merged(parse('PW=1\nURL=$PW\nC=2')).text).toBe(
    'PW=1\nURL=$PW\nB=$URL\nC=2\n',
  );
});
