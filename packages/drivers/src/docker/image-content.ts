/**
 * Compares images by content. Their IDs cannot be compared: with the containerd image store, an ID also covers the
 * provenance attestation, which differs for every build (https://github.com/moby/moby/issues/48391).
 */
import { createHash } from 'node:crypto';
import { MADE_FROM } from '@rollcall/deploy';
import type Dockerode from 'dockerode';

export type InspectedImage = Dockerode.ImageInspectInfo;
/** Includes the field that API 1.48 adds for the containerd image store. */
export type InspectedContainer = Dockerode.ContainerInspectInfo & {
  readonly ImageManifestDescriptor?: { readonly digest: string } | null;
};

/** The settings of a Dockerfile, apart from its labels. */
const SETTINGS = [
  'User',
  'ExposedPorts',
  'Env',
  'Entrypoint',
  'Cmd',
  'Volumes',
  'WorkingDir',
  'StopSignal',
  'Healthcheck',
  'Shell',
  'OnBuild',
];

/**
 * A digest of what an image gives to its containers: platform, layers and configuration. It is the same on every engine,
 * although their versions differ in the order of keys and in whether they report empty values.
 */
export function contentDigest({ Id, Architecture, RootFS, Config }: InspectedImage): string {
  // The containerd store reports nothing about an incomplete image, so all of those would look the same.
  if (Architecture === '') return Id.replace('sha256:', '');
  const settings: Record<string, unknown> = { ...Config, Healthcheck: inOrder(Config?.Healthcheck) };
  // The wrap label has IDs, and Compose's labels only record which version built the image for which service.
  const labels = Object.entries(Config?.Labels ?? {}).filter(
    ([name]) => name !== MADE_FROM && !name.startsWith('com.docker.compose.'),
  );
  const config = SETTINGS.map((key) => (isEmpty(settings[key]) ? null : settings[key]));
  const content = JSON.stringify([Architecture, RootFS.Layers, config, labels]);
  return createHash('sha256').update(content).digest('hex');
}

/** Docker 28 reports these keys in alphabetical order, and earlier versions in this one. */
const HEALTHCHECK_KEYS = ['Test', 'Interval', 'Timeout', 'StartPeriod', 'StartInterval', 'Retries'];

function inOrder(healthcheck: object | null | undefined): object {
  const entries = Object.entries(healthcheck ?? {});
  return Object.fromEntries(HEALTHCHECK_KEYS.flatMap((key) => entries.filter(([name]) => name === key)));
}

function isEmpty(value: unknown): boolean {
  return !value || Object.keys(value).length === 0;
}

/** Whether an image has the manifest that a container was created from. The container's own image may be gone. */
export function hasManifestOf({ Manifests }: InspectedImage, container: InspectedContainer): boolean {
  return Manifests?.some(({ ID }) => ID === container.ImageManifestDescriptor?.digest) ?? false;
}
