import fc from 'fast-check';
import { expect, it } from 'vitest';
import { copies } from './build-context.ts';
import { parseDockerfile } from './dockerfile.ts';

it.each([
  ['FROM a\nexpose 53/udp 80/tcp 9000-9010 443', [80, 443]],
  ['FROM a AS build\nEXPOSE 1\nFROM b\nEXPOSE 2', [2]],
  ['FROM a AS Base\nEXPOSE 1\nFROM b\nEXPOSE 2\nFROM --platform=linux/amd64 base', [1]],
  ['ARG PORT=80\nFROM a\nARG PORT\nENV ADMIN 81\nEXPOSE $PORT "$ADMIN" $UNSET', [80, 81]],
  ['FROM a\nRUN cat <<EOF > Dockerfile\nFROM b\nEXPOSE 1\nEOF\nEXPOSE 2', [2]],
  ['# escape=`\nFROM a\nWORKDIR C:\\\nEXPOSE `\n  80', [80]],
])('reads the ports of %j', (text, ports) => {
  expect(parseDockerfile(text).ports).toEqual(ports);
});

it('reads the ports of the target stage, however they are spread over lines', () => {
  const stage = fc.uniqueArray(fc.integer({ min: 1, max: 65_535 }), { minLength: 1, maxLength: 4 });
  const separator = fc.constantFrom(' ', '/tcp\t', ' \\\n ', ' \\ \n# EXPOSE 0\n\n ', '\nEXPOSE ');
  const property = fc.property(
    fc.array(stage, { minLength: 1 }),
    separator,
    fc.nat(),
    (stages, between, pick) => {
      const text = stages
        .map((ports, at) => `FROM image${at} as s${at}\nEXPOSE ${ports.join(between)}`)
        .join('\n');
      const at = pick % stages.length;
      expect(parseDockerfile(text, `s${at}`)).toMatchObject({ baseImage: `image${at}`, ports: stages[at] });
    },
  );
  fc.assert(property);
});

it.each([
  ['COPY . .', '', true],
  ['COPY --chown=1 ["./", "/app"]', 'node_modules\n# .env\n.env.local', true],
  ['ADD .env* /app/', '', true],
  ['COPY . .', '.*\n!.env', true],
  ['COPY . .', '**/.env', false],
  ['COPY . .', '/*.env ', false],
  ['COPY src .\nCOPY --from=build . .', '', false],
])('%j with the .dockerignore %j copies .env: %s', (line, dockerignore, isCopied) => {
  expect(copies('.env', parseDockerfile(`FROM a\n${line}`).sources, dockerignore)).toBe(isCopied);
});
