import { expect, it } from 'vitest';
import { contentDigest, type InspectedImage } from './image-content.ts';

const digest = (Config: object) =>
  contentDigest({ Architecture: 'amd64', RootFS: { Layers: ['sha256:a'] }, Config } as InspectedImage);

it('is the same for every version of the engine and of Compose', () => {
  const old = { Hostname: '', User: '', Cmd: ['app'], Volumes: null, Env: ['A=1'], Image: 'sha256:parent' };
  const labels = { 'com.docker.compose.version': '5.5.0' };
  expect(digest({ Env: ['A=1'], Cmd: ['app'], Labels: labels })).toBe(digest(old));
});

it('does not depend on the order in which an engine reports a health check', () => {
  const Test = ['CMD', 'true'];
  expect(digest({ Healthcheck: { Retries: 2, Test } })).toBe(digest({ Healthcheck: { Test, Retries: 2 } }));
});

it.each([
  { Healthcheck: { Test: ['NONE'] } },
  { User: '1' },
  { Cmd: ['app'] },
  { Entrypoint: ['app'] },
  { ExposedPorts: { '80/tcp': {} } },
  { Labels: { a: '' } },
])('changes with %j', (config) => expect(digest(config)).not.toBe(digest({})));

it('differs between images that the engine reports nothing about', () => {
  const incomplete = (Id: string) =>
    contentDigest({ Id, Architecture: '', RootFS: {}, Config: {} } as InspectedImage);
  expect(incomplete('sha256:1')).not.toBe(incomplete('sha256:2'));
});
