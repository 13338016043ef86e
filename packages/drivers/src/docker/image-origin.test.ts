import { type Docker, inspectInRegistry } from '@rollcall/docker';
import { expect, it, vi } from 'vitest';
import type { InspectedImage } from './image-content.ts';
import { findOrigin } from './image-origin.ts';

vi.mock('@rollcall/docker', () => ({ inspectInRegistry: vi.fn() }));

const origin = (name: string, image: object) => findOrigin({} as Docker, name, image as InspectedImage);

it.each([
  ['postgres:16', 'postgres', 'registry'],
  ['docker.io/library/postgres:16', 'postgres', 'registry'],
  ['postgres', 'docker.io/library/postgres', 'registry'],
  ['localhost:5000/shop', 'localhost:5000/shop', 'registry'],
  ['acme/shop', 'ghcr.io/acme/shop', 'local'],
  ['database:16', 'postgres', 'local'],
])('in the classic store, %s with a digest in %s has the origin %s', async (name, repository, expected) => {
  expect(await origin(name, { RepoDigests: [`${repository}@sha256:1`] })).toBe(expected);
});

it.each([
  [
    'shop',
    'denied: requested access to the resource is denied\nunauthorized: authentication required',
    'local',
  ],
  ['shop', 'pull access denied, repository does not exist or may require authorization', 'local'],
  ['ghcr.io/acme/shop', 'manifest unknown', 'local'],
  ['ghcr.io/acme/shop', 'denied: requested access to the resource is denied', 'unknown'],
  ['postgres:16', 'unauthorized: incorrect username or password', 'unknown'],
  ['postgres:16', 'dial tcp: connect: permission denied', 'unknown'],
])('in the containerd store, %s with the response %j has the origin %s', async (name, message, expected) => {
  vi.mocked(inspectInRegistry).mockRejectedValue(new Error(message));
  expect(await origin(name, { Descriptor: { digest: 'sha256:1' } })).toBe(expected);
});
