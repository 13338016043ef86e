import { expect, it } from 'vitest';
import { keepDollarSigns } from './dollar-signs.ts';

const STORED = 'HOST=db\nOLD=a$QZ9\n';
const keep = (line: string) => keepDollarSigns(`${line}\n`, STORED, { HOME: '/root' });

it.each([
  ['PW=Xk3$QZ9!m', "PW='Xk3$QZ9!m'"],
  ['export PW = $QZ9 # $HOST', "export PW = '$QZ9' # $HOST"],
  ['PW=secret$HOME', "PW='secret$HOME'"],
  ['PW=$2a$12$mQZ9.x$$', "PW='$2a$12$mQZ9.x$$'"],
  ["PW=it's$QZ9", 'PW="it\'s\\$QZ9"'],
  ['PW="a\\$b\\n$QZ9"', 'PW="a\\$b\\n\\$QZ9"'],
  ['PW=pg://u:Xk3$QZ9@$HOST', 'PW=pg://u:Xk3$$QZ9@$HOST'],
])('keeps the $ in %s, and names only the variable', (line, kept) => {
  expect(keep(line)).toEqual({
    text: `${kept}\n`,
    warnings: [expect.stringMatching(/^PW (?!.*(QZ9|HOME)).*stored as plain text/)],
  });
});

it.each([
  ['PW=P@$$w0rd', 'becomes one $'],
  ['PW=$HOME/data', "from the deploy's shell"],
  ['PW=$CI_TOKEN', "from the deploy's shell"],
])('warns about %s, which may be intended', (line, warning) => {
  expect(keep(line)).toEqual({ text: `${line}\n`, warnings: [expect.stringContaining(warning)] });
});

it.each([
  "A='a$QZ9'",
  'A="a\\$QZ9"',
  'A=a$1$ # $QZ9',
  'A=http://$HOST:$PORT\nPORT=1',
  'A=$A',
  'A=https://$PREVIEW_HOST',
  `A=\${TAG:-latest}`,
  'OLD=a$QZ9',
])('leaves %s as it is', (line) => {
  expect(keep(line)).toEqual({ text: `${line}\n`, warnings: [] });
});
