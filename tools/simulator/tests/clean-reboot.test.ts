/** Holds the parent process of a plain container to what Docker does at a clean shutdown. */
import { connectTo } from '@rollcall/drivers';
import { hostImage, NestedEngine, Stage, until } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { watchedCommand } from '../../../packages/deploy/src/model/finishing.ts';

const FILES = "tar -chf /files.tar /bin/sh /bin/sleep $(ldd /bin/sleep | grep -o '/[^ ]*')";
const SERVER = "trap 'sleep 0.2; echo closed; exit 0' TERM; echo run; sleep 3600 & wait";

test('a server that exits with 0 at a shutdown returns, and a script that has finished does not', async () => {
  const stage = await Stage.open('clean-reboot');
  onTestFinished(() => stage.close());
  const [image, dataDirectory] = await Promise.all([hostImage(stage), stage.memoryVolume('data')]);
  // This keeps the volume's files during the reboot.
  await stage.run({ image, binds: [`${dataDirectory}:/data`], cmd: ['sleep', 'infinity'] });
  const host = await NestedEngine.start(stage, { image, dataDirectory, prepare: FILES });
  const imageId = await host.run('docker', 'import', '/files.tar', 'app:1');
  const engine = await connectTo(host.address);
  await engine.createNetwork('app', {});
  const logOf = (node: string) => host.run('docker', 'logs', `app-${node}`);

  for (const [node, script] of Object.entries({ seed: 'echo run', server: SERVER, bare: SERVER })) {
    const spec = {
      image: 'app:1',
      env: {},
      service: node,
      command: ['sh', '-c', script],
      extras: { stopSeconds: 120 },
    };
    const parent = node !== 'bare' && { watchedCommand: watchedCommand(spec, {}) ?? [] };
    await engine.start(
      await engine.create('app', { node, role: 'plain', spec, imageId, finishing: 'watched', ...parent }),
    );
    await until(`${node} to run`, async () => (await logOf(node)) === 'run');
  }
  await host.run('docker', 'wait', 'app-seed');

  await host.container.restart({ timeoutSeconds: 200 });
  await until('the second run', () => logOf('server'), {
    accept: (log) => log === 'run\nclosed\nrun',
    limitMs: 300_000,
  });
  // The same policy without the parent loses the server.
  expect(await host.run('docker', 'ps', '--format', '{{.Names}}')).toBe('app-server');
  expect(await logOf('seed')).toBe('run');
});
