import { expect, it } from 'vitest';
import { ownBaseImages } from './base-images.ts';

it.each([
  ['FROM rollcall/webapp', ['rollcall/webapp']],
  [
    'from --platform=linux/amd64 docker.io/rollcall/base:latest AS b\r\nFROM rollcall/base',
    ['rollcall/base'],
  ],
  ['FROM alpine\nCOPY --link --from=rollcall/runtime / /', ['rollcall/runtime']],
  ['FROM alpine\nRUN --mount=type=bind,from=rollcall/os,target=/os true', ['rollcall/os']],
  ['\uFEFFFROM \\\r\n  # The parent\r\n  index.docker.io/rollcall/webapp', ['rollcall/webapp']],
  [`ARG REGISTRY\nFROM \${REGISTRY}rollcall/webapp`, ['rollcall/webapp']],
  [`ARG REGISTRY=example.com/\nFROM \${REGISTRY}rollcall/webapp`, []],
  [`FROM \${BASE:-rollcall/webapp}`, ['rollcall/webapp']],
  ['ARG OWNER=rollcall NAME=webapp\nFROM $OWNER/$NAME', ['rollcall/webapp']],
  [`FROM \${A:-\${B:-rollcall}}/webapp`, ['rollcall/webapp']],
  [`ARG PREFIX=rollcall/\nFROM \${PREFIX}webapp`, ['rollcall/webapp']],
  ['ARG DATA=rollcall/app/data', []],
  ['ARG BASE="rollcall/static"\nFROM $BASE', ['rollcall/static']],
  [
    '# COPY --from=rollcall/runtime / /\nFROM ghcr.io/rollcall/webapp\nCOPY rollcall/app /opt/rollcall/app',
    [],
  ],
])('finds the images in %j', async (dockerfile, images) => {
  expect(await ownBaseImages({ dockerfile_inline: dockerfile })).toEqual(images);
});

it('finds an image in a build argument, even if the Dockerfile is not on this machine', async () => {
  const build = { context: 'https://example.com/shop.git', args: { BASE: 'rollcall/webapp', UNSET: null } };
  expect(await ownBaseImages(build)).toEqual(['rollcall/webapp']);
});

it('finds an image in a named context', async () => {
  const contexts = { parent: 'docker-image://rollcall/webapp', files: 'rollcall/files' };
  const build = { dockerfile_inline: 'FROM parent', additional_contexts: contexts };
  expect(await ownBaseImages(build)).toEqual(['rollcall/webapp']);
});
