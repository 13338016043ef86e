import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { conformance } from '@rollcall/conformance';
import { describe, it, vi } from 'vitest';
import type { InMemoryHaproxy } from './haproxy/in-memory-haproxy.ts';
import role from './index.ts';
import { CONFIGURATION_FILE } from './paths.ts';

vi.mock('./paths.ts', async (original) => {
  const directory = mkdtempSync(join(tmpdir(), 'balancer-'));
  const paths = Object.entries(await original<Record<string, string>>());
  const inDirectory = paths.map(([name, path]) => [name, join(directory, path)] as const);
  for (const [, path] of inDirectory) mkdirSync(dirname(path), { recursive: true });
  return Object.fromEntries(inDirectory);
});
vi.mock('./haproxy/haproxy.ts', async () => {
  const { InMemoryHaproxy: Base } = await vi.importActual<{ InMemoryHaproxy: typeof InMemoryHaproxy }>(
    './haproxy/in-memory-haproxy.ts',
  );
  return {
    Haproxy: class extends Base {
      async prepare() {}

      override async reload() {
        await super.reload();
        this.fingerprint = / str\((\w+)\//.exec(readFileSync(CONFIGURATION_FILE, 'utf8'))?.[1];
      }
    },
  };
});
vi.mock('./haproxy/check.ts', () => ({ checkConfiguration: async () => undefined }));

describe('the role of a balancer', () => {
  for (const { name, check } of conformance(role)) it(name, check);
});
