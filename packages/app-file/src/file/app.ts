/** An app as its Compose file describes it, after validation. */

import type { Spec, VolumeDefinition, Workload } from '@rollcall/deploy';
import type { ClusterExtension } from './extension.ts';

/** Where the content of a secret or a config comes from. */
export type FileSource =
  | { readonly file: string }
  | { readonly variable: string }
  | { readonly content: string };

export interface AppService extends Omit<Workload, 'spec' | 'imageId'> {
  readonly source: ImageSource;
  /** The rest depends on the image and on the running cluster. */
  readonly spec: Omit<Spec, 'image' | 'secrets'>;
  /** Nodes only: `expose`, and the targets of `ports`, such as `9000/tcp`. */
  readonly declaredPorts?: readonly string[];
  readonly rehearsePaths?: readonly string[];
  /** The `NAME=VALUE` lines of `x-rollcall.set`. */
  readonly settings: readonly string[];
  /** By the name under which a spec lists them. */
  readonly files: ReadonlyMap<string, FileSource>;
}

/** A service that Rollcall adds. It has one node. */
export interface BuiltIn {
  readonly spec: Spec & { readonly service: string };
  /** The contents of the secrets that it has in addition to those in its spec, by name. */
  readonly files: ReadonlyMap<string, Buffer>;
}

export interface AppVolume extends VolumeDefinition {
  readonly isExternal: boolean;
}

export interface App {
  readonly name: string;
  /** The app of which this is a preview. */
  readonly previewOf?: string;
  readonly cluster: ClusterExtension;
  readonly services: readonly AppService[];
  readonly volumes: readonly AppVolume[];
}

/** Where the image of a service comes from, as the Compose file specifies it. */
export interface ImageSource {
  readonly service: string;
  readonly image: string | undefined;
  /** The `build` section as Compose has resolved it. Compose interprets it. */
  readonly build: Readonly<Record<string, unknown>> | undefined;
  readonly platform: string | undefined;
  readonly pull: PullPolicy;
}

export type PullPolicy = 'missing' | 'always' | 'never';
