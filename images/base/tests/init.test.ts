import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Containers, image, untilRunning } from './image-under-test.ts';

let containers: Containers;
beforeAll(async () => {
  containers = await Containers.open();
});
afterAll(() => containers.close());

describe(`${image} runs a command in place of the services`, () => {
  it.each([
    [['node', '--eval', 'console.log(6 * 7)'], 0, '42\n'],
    [['sh', '-c', 'exit 7'], 7, ''],
    [['id', '-u'], 0, '7373\n'],
  ])('%j', async (cmd, exitCode, output) => {
    expect(await containers.runToEnd({ cmd })).toEqual({ exitCode, output });
  });
});

describe(`${image} explains its exit code`, () => {
  it('64 for an option, as it takes none', async () => {
    expect(await containers.runToEnd({ cmd: ['--verbose'] })).toEqual({
      exitCode: 64,
      output: expect.stringContaining('docker run -it IMAGE sh'),
    });
  });

  it('78 for an invalid configuration', async () => {
    const { exitCode, output } = await containers.runToEnd({
      env: { ROLLCALL_NOED: 's1', ROLLCALL_GOSSIP_PORT: 'x' },
    });
    expect(exitCode).toBe(78);
    expect(output).toContain('ROLLCALL_NODE');
    expect(output).toContain('ROLLCALL_GOSSIP_PORT');
  });

  it('78 for a host name that is no valid node name', async () => {
    const { exitCode, output } = await containers.runToEnd({ hostname: '_web' });
    expect(exitCode).toBe(78);
    expect(output).toContain('set ROLLCALL_NODE');
  });
});

it(`${image} shuts down gracefully on Ctrl-C, which a terminal sends to more processes than the first`, async () => {
  const container = await containers.start({ attachable: true, tty: true });
  await untilRunning(container);
  const { input } = await container.attach();
  input.write('\x03');
  expect(await container.waitForExit()).toBe(0);
  const status = JSON.parse((await container.readFile('/run/rollcall/status.json')) ?? '{}');
  expect(status).toMatchObject({ phase: 'stopped' });
});
