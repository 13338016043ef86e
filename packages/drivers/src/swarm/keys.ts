/** The keys and secrets of a cluster's tasks. */

import { createHash, randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import {
  all,
  CERTIFICATE_STORE,
  collectSecrets,
  type Environment,
  healthOverride,
  KEY_FILE,
  liveBalancers,
  type Spec,
  secretAccess,
  secretPath,
} from '@rollcall/deploy';
import { certificatesVolume } from '../docker/create-options.ts';
import type { SwarmContext } from './context.ts';
import { generateControlKey, publicControlKey } from './engine/control.ts';
import type { SecretReference } from './engine/objects.ts';
import type { SecretMount } from './engine/store.ts';
import { CONTROL_KEY, GOSSIP_KEY, SETTINGS_KEY } from './engine/swarm-engine.ts';
import { taskCopies } from './mounted-files.ts';

export const HTTPS_SECRET = 'https-secret';
const HTTPS_SECRET_VARIABLE = 'ROLLCALL_HTTPS_SECRET';
const HTTPS_SECRET_FILE = secretPath(`rollcall-${HTTPS_SECRET}`);

/** The stored values that last as long as the cluster. */
export const PERMANENT_KEYS = [GOSSIP_KEY, HTTPS_SECRET, CONTROL_KEY, SETTINGS_KEY];

/** Stores the files of a spec's tasks as Swarm secrets. @returns what a template needs to use them */
export async function taskSecrets(
  spec: Spec,
  context: SwarmContext,
): Promise<{ secrets: SecretReference[]; directories: string[]; env: Environment }> {
  const { engine, containers } = context;
  const { store } = engine;
  const texts = await collectSecrets([spec], context.secrets, containers, engine);
  const files = Object.entries(spec.secrets ?? {}).map(([name, key]): SecretMount => {
    return {
      key,
      content: texts.get(key) ?? Buffer.alloc(0),
      path: secretPath(name),
      ...secretAccess(spec, name),
    };
  });
  const directories: string[] = [];
  for (const [target, { volume }] of taskCopies(spec).sort(([a], [b]) => b.length - a.length)) {
    const copied = await engine.hostFiles.read(volume);
    if (copied[0]?.path !== '') directories.push(target);
    files.push(
      ...copied.map((file) => ({
        ...file,
        key: keyOf(volume + file.path),
        path: posix.join(target, file.path),
      })),
    );
  }
  const gossipKey = Buffer.from(`${await engine.gossipKey()}\n`);
  files.push({ key: GOSSIP_KEY, content: gossipKey, path: KEY_FILE });
  // Unlike a copied file, a secret also works with a read-only root.
  const { readOnly: _readOnly, ...writable } = spec;
  const health = healthOverride(writable);
  if (health) {
    const key = keyOf(health.content);
    files.push({ key, content: Buffer.from(health.content), path: health.path });
  }
  const controlKey = await store.readOrCreate(CONTROL_KEY, generateControlKey);
  const env: Record<string, string> = { X_ROLLCALL_CONTROL_KEY: publicControlKey(controlKey) };
  if (needsHttpsSecret(spec)) {
    const content = await store.readOrCreate(HTTPS_SECRET, () => initialHttpsSecret(context));
    files.push({ key: HTTPS_SECRET, content, path: HTTPS_SECRET_FILE });
    env[`${HTTPS_SECRET_VARIABLE}_FILE`] = HTTPS_SECRET_FILE;
  }
  // A file that is mounted inside a copied directory hides the one that is there.
  const visible = files.filter((file) => file === files.find(({ path }) => path === file.path));
  return { secrets: await all(visible, (file) => store.mount(file)), directories, env };
}

function keyOf(identity: string | Buffer): string {
  return createHash('sha256').update(identity).digest('hex').slice(0, 16);
}

function needsHttpsSecret({ published, env }: Spec): boolean {
  return (
    published?.https !== undefined && !env[HTTPS_SECRET_VARIABLE] && !env[`${HTTPS_SECRET_VARIABLE}_FILE`]
  );
}

/** Copies the HTTPS secret to where a single host has it, so that a backup of the manager's certificates includes it. */
export async function storeHttpsSecret({ engine, read, progress }: SwarmContext): Promise<void> {
  const balancer = liveBalancers((await read()).containers).find(
    ({ id, spec }) => engine.task(id)?.NodeID === engine.managerId && spec && needsHttpsSecret(spec),
  );
  if (!balancer) return;
  const script = 'umask 077 && cat "$0" > "$1.new" && mv "$1.new" "$1"';
  const stored = `${CERTIFICATE_STORE}/https/secret`;
  const result = await engine.exec(balancer.id, ['sh', '-c', script, HTTPS_SECRET_FILE, stored]);
  if (result?.exitCode !== 0)
    progress.warn(
      `${balancer.node} could not write ${stored}, so backups lack the ACME account. Deploy again.`,
    );
}

/** A cluster that moves from one host, or is recovered from a backup, keeps its ACME account and its local CA. */
async function initialHttpsSecret({ name, engine }: SwarmContext): Promise<string> {
  const files = await engine.volumes.readFiles(certificatesVolume(name));
  return files.get('secret') ?? randomBytes(32).toString('base64');
}
