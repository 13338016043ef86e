/**
 * The content of a secret is stored only in the containers that use it, and in the release history. Labels hold a random
 * version ID that reveals nothing about the content.
 */

import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { Engine } from '../engine/engine.ts';
import type { Environment, FoundContainer, Spec } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { SECRETS_DIRECTORY } from '../model/mounts.ts';
import { serviceFlag } from '../model/service-variables.ts';
import { commandLine, msg } from '../support/message.ts';

/** Maps version IDs to contents. */
export type SecretTexts = ReadonlyMap<string, Buffer>;

/** @param name a file name, or an absolute path */
export const secretPath = (name: string) => posix.resolve(SECRETS_DIRECTORY, name);

/**
 * Secrets are world-readable by default, as in Docker, because an app may drop privileges after it starts. Without a
 * `uid`, the file belongs to the container's user.
 */
export function secretAccess({ extras }: Spec, name: string): { mode: number; uid?: number; gid?: number } {
  return extras?.secretPermissions?.[name] ?? { mode: 0o444, uid: 0, gid: 0 };
}

/** The secrets on the command line. */
export interface GivenSecrets {
  /** Maps names to version IDs. */
  readonly versions: Environment;
  readonly texts: SecretTexts;
}

/** Assigns each secret a version ID. It reuses the ID from a container that has the same content. */
export async function versionSecrets(
  contents: ReadonlyMap<string, Buffer>,
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<GivenSecrets> {
  const versions: Record<string, string> = {};
  const texts = new Map<string, Buffer>();
  const known = await Promise.all(
    [...contents].map(([name, text]) => versionOf(name, text, containers, engine)),
  );
  for (const [index, [name, text]] of [...contents].entries()) {
    const version = known[index] ?? randomBytes(8).toString('hex');
    versions[name] = version;
    texts.set(version, text);
  }
  return { versions, texts };
}

async function versionOf(
  name: string,
  text: Buffer,
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<string | undefined> {
  const known = new Set(containers.flatMap(({ spec }) => spec?.secrets?.[name] ?? []));
  for (const version of known) {
    if ((await knownText(name, version, containers, engine))?.equals(text)) return version;
  }
  return undefined;
}

/**
 * Collects the secrets that the specs need, from the command line or from existing containers.
 *
 * @throws CliError `SECRET_ABSENT`
 */
export async function collectSecrets(
  specs: readonly Spec[],
  given: SecretTexts,
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<SecretTexts> {
  const texts = new Map(given);
  for (const { secrets = {}, service, isFromFile } of specs) {
    for (const [name, version] of Object.entries(secrets)) {
      if (texts.has(version)) continue;
      const text = await knownText(name, version, containers, engine);
      if (!text) {
        const command = isFromFile
          ? commandLine('deploy')
          : commandLine(`up${serviceFlag(service)} --secret id=${name},src=FILE`);
        throw new CliError('SECRET_ABSENT', `the secret "${name}" no longer exists in any container`, {
          advice: msg`Provide it again: \`${command}\`.`,
        });
      }
      texts.set(version, text);
    }
  }
  return texts;
}

async function knownText(
  name: string,
  version: string,
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<Buffer | undefined> {
  for (const { id } of containers.filter(({ spec }) => spec?.secrets?.[name] === version)) {
    const text = await engine.readBytes(id, secretPath(name));
    if (text) return text;
  }
  return undefined;
}
