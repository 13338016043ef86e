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
