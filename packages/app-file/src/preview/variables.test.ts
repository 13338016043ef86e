import fc from 'fast-check';
import { expect, it } from 'vitest';
import { hiddenVariables } from '../file/shell-variables.ts';
import { placeholders, placementVariables, serviceVariables } from './variables.ts';

it('inherits only the variables that place the app', () => {
  const document = {
    name: '$APP',
    'x-rollcall': { host: '$SERVER', 'balancer-env': { ROLLCALL_HTTPS_SECRET: '$SECRET' } },
    services: {
      web: { environment: ['A=$PASSWORD'], 'x-rollcall': { Route: '$DOMAIN', set: { host: '$B' } } },
    },
  };
  expect(placementVariables([document])).toEqual(['COMPOSE_PROFILES', 'APP', 'SERVER', 'DOMAIN']);
});

it.each([
  ['', true],
  ['# OTHER=$KEY', true],
  ["OTHER='$KEY'", true],
  ['OTHER=$$KEY # or $KEY', true],
  ['export KEY=test\r\nURL=db:$KEY', true],
  ['KEY', false],
  ['KEY="$KEY"', false],
])("with the env file %j, the shell's variable is hidden: %s", (text, isHidden) => {
  expect(hiddenVariables([{ image: '$KEY' }], text).includes('KEY')).toBe(isHidden);
});

it('hides a variable in every form in which a file can use it', () => {
  fc.assert(
    fc.property(fc.stringMatching(/^V\w{0,12}$/), (name) => {
      for (const environment of [
        name,
        [name],
        { [name]: null },
        [`A=$${name}`],
        { A: `$$\${B:-\${${name}?}}` },
      ])
        expect(hiddenVariables([{ environment }], '')).toContain(name);
    }),
  );
});

it('finds the variables that reach a service from outside the env file', () => {
  const web = { command: `serve $DOMAIN $MODE \${PREVIEW_HOST:-$ROUTE}`, 'x-rollcall': { route: '$ROUTE' } };
  expect(serviceVariables([{ services: { web } }], 'MODE=test')).toEqual(['DOMAIN']);
});

it('neither inherits nor requires the variables of backups and notifications', () => {
  const document = {
    'x-rollcall': { Backup: { password: '$PASSWORD', repository: '$PASSED' }, notify: { url: '$SHARED' } },
    services: { web: { environment: ['SHARED'] } },
  };
  expect(placementVariables([document])).toEqual(['COMPOSE_PROFILES']);
  expect(placeholders([document], 'OWN=$PASSED')).toEqual({ PASSWORD: 'unused' });
});
