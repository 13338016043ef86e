import { until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Containers, image } from '../image-under-test.ts';

let containers: Containers;
let directories: string[];
beforeAll(async () => {
  containers = await Containers.open();
  directories = await containers.writableDirectories();
});
afterAll(() => containers.close());

describe(`${image} with a read-only root file system`, () => {
  it('exits with 73 and names the --tmpfs options that it needs', async () => {
    const { exitCode, output } = await containers.runToEnd({ readOnly: true });
    expect(exitCode).toBe(73);
    for (const directory of directories) expect(output).toContain(`--tmpfs ${directory}`);
  });

  it('is healthy with these options, and shuts down gracefully', async () => {
    const tmpfs = Object.fromEntries(directories.map((directory) => [directory, '']));
    const container = await containers.start({ readOnly: true, tmpfs, healthCheck: { everySeconds: 1 } });
    await until('the container to be healthy', () => container.health(), {
      accept: (health) => health === 'healthy',
    });
    expect((await container.exec(['id', '-u'])).stdout).toBe('7373\n');
    const exitCode = await container.stop();
    expect(exitCode, await container.logs()).toBe(0);
  });
});
