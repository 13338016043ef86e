import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseEnvFile } from './env-syntax.ts';

const parse = (text: string) => parseEnvFile(text, '.env', { HERE: 'yes' });

it('reads a file that is written for Docker', () => {
  expect(parse('# comment\n\nA=1\n  B=a b#c\nC=\nHERE\nELSEWHERE\ntoString\nD=x=y\nE=5$')).toEqual({
    variables: { A: '1', B: 'a b#c', C: '', HERE: 'yes', D: 'x=y', E: '5$' },
    warnings: [],
  });
});

it.each([
  ['export A="a b"', 'a b'],
  ["A = 'c'  ", 'c'],
  ['A="s3cret" # live', 's3cret'],
  [`A='a # b' # it's "c"`, 'a # b'],
  ['A="say \\"hi\\""', 'say "hi"'],
  ['A="\\"a\\"\\n\\\\n\\$b"', '"a"\n\\n$b'],
  ["A='it\\'s \\n'", "it's \\n"],
  [`A='{\n  "a": "$b", \n\n# c\n}'`, '{\n  "a": "$b", \n\n# c\n}'],
  [
    'A="-----BEGIN KEY-----\nQUJD\nQQ==\n-----END KEY-----"',
    '-----BEGIN KEY-----\nQUJD\nQQ==\n-----END KEY-----',
  ],
])('reads %j as Compose does', (text, value) => {
  expect(parse(`${text}\nZ="z"`)).toEqual({ variables: { A: value, Z: 'z' }, warnings: [] });
});

it.each([
  ['A=s3cret # live', 's3cret # live', 'has a #'],
  ['A= # s3cret', '# s3cret', 'has a #'],
  [`A=\${s3cret}`, `\${s3cret}`, 'has a $'],
  ['A="pa$$s3cret"', 'pa$$s3cret', 'has a $'],
  ['A="C:\\new\\s3cret"', 'C:\\new\\s3cret', 'has a backslash'],
  ['A="s3cret\\n" # live', 's3cret\\n', 'has a backslash'],
  ["A='s3cret\\'", 's3cret\\', 'has a backslash'],
  ['A="s3cret', '"s3cret', 'keeps its quotes'],
  ['A="s3cret" "b"', '"s3cret" "b"', 'keeps its quotes'],
  ['A="s3cret\nB=b"', 's3cret\nB=b', 'continues over a line'],
])('warns about the ambiguous %j, without its value', (text, value, warning) => {
  const { variables, warnings } = parse(`\n${text}\nZ="z"`);
  expect(variables).toEqual({ A: value, Z: 'z' });
  expect(warnings).toEqual([expect.stringContaining(`--env-file .env: line 2: A ${warning}`)]);
  expect(warnings.join()).not.toContain('s3cret');
});

it.each(['my secret', '=1', 'B: secret', 'B:secret', 'secret"', 'B=\0'])(
  'rejects %j by its line number',
  (line) => {
    expect(() => parse(`A='1\n2'\n${line}`)).toThrow(/^--env-file \.env: line 3 is not NAME=VALUE$/);
  },
);

it('rejects a variable that no program could be started with', () => {
  expect(parse(`A=${'x'.repeat(131_069)}`).variables['A']).toHaveLength(131_069);
  expect(() => parse(`A="${'x\n'.repeat(65_535)}"`)).toThrow('line 1 has a variable of 128 KiB or more');
});

it('reads back any variables in quotes', () => {
  const name = fc.stringMatching(/^[A-Za-z][A-Za-z0-9_]{0,10}$/);
  const value = fc.string({ unit: fc.constantFrom(...'an "\'\\$#={}\n\té') }).map((text) => `${text}"`);
  fc.assert(
    fc.property(fc.dictionary(name, value), (variables) => {
      const lines = Object.entries(variables).map(
        ([key, text]) => `${key}="${text.replace(/["\\$]/g, '\\$&')}" # c\n`,
      );
      expect(parse(lines.join('')).variables).toEqual({ ...variables });
    }),
    { numRuns: 300 },
  );
});
