import { type ContainerOptions, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { succeed } from './terminal.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('entrypoint');
});
afterAll(() => stage?.close());

const script = (path: string, ...lines: string[]) =>
  `RUN printf '%s\\n' '#!/bin/sh' ${lines.map((line) => `'${line}'`).join(' ')} > ${path} && chmod +x ${path}`;

async function wrapped(name: string, ...lines: string[]): Promise<string> {
  const plain = await stage.image(name, ['FROM rollcall/os', ...lines].join('\n'));
  stage.ownImage(`${plain}:node`);
  await succeed('wrap', plain, '--port', 'none');
  return `${plain}:node`;
}

async function runToEnd(options: ContainerOptions) {
  const container = await stage.run(options);
  return { exitCode: await container.waitForExit(), output: await container.logs() };
}

/** What the app of a node prints when it first runs, up to a line that ends with "done". */
async function appOutput(image: string, env: Record<string, string>): Promise<string | undefined> {
  const node = await stage.run({ image, env });
  const [output] = await until('the app to run', async () =>
    /^.*?done\n/s.exec((await node.output()).stdout),
  );
  await node.kill();
  return output;
}

describe('an ENTRYPOINT that runs its arguments', () => {
  let image: string;
  beforeAll(async () => {
    image = await wrapped(
      'launcher',
      script('/usr/bin/prepare', 'echo "prepared $1"', 'shift', 'exec "$@"'),
      `ENTRYPOINT ["/usr/bin/prepare", "it's  \\"here\\""]`,
      'CMD ["sleep", "infinity"]',
    );
  });
  const prepared = `prepared it's  "here"\n`;

  it.each([
    [['echo', 'done'], `${prepared}done\n`],
    [['prepare', 'once', 'echo', 'done'], 'prepared once\ndone\n'],
  ])('runs once before the command %j of `docker run`', async (cmd, output) => {
    expect(await runToEnd({ image, cmd })).toEqual({ exitCode: 0, output });
  });

  it.each([
    [{ ROLLCALL_COMMAND: '"echo" done' }, `${prepared}done\n`],
    [{ ROLLCALL_COMMAND: '/usr/bin/prepare once echo done' }, 'prepared once\ndone\n'],
    [{ ROLLCALL_COMMAND: 'echo done', ROLLCALL_ENTRYPOINT: 'off' }, 'done\n'],
  ])('runs at most once with %j', async (env, output) => {
    expect(await appOutput(image, env)).toBe(output);
  });
});

describe('an ENTRYPOINT that is the app itself', () => {
  let image: string;
  beforeAll(async () => {
    // Like a script for an interpreter, the argument is an executable file.
    image = await wrapped('program', 'ENTRYPOINT ["echo", "app:"]', 'CMD ["/usr/bin/true"]');
  });

  it.each([
    [['--port', '80'], 'app: --port 80\n'],
    [['migrate'], 'app: migrate\n'],
    [['sh', '-c', 'echo shell'], 'shell\n'],
  ])('gets %j unless that names a program', async (cmd, output) => {
    expect(await runToEnd({ image, cmd })).toEqual({ exitCode: 0, output });
  });

  it('is left out of a complete ROLLCALL_COMMAND', async () => {
    expect(await appOutput(image, { ROLLCALL_COMMAND: 'sh -c "echo done"' })).toBe('done\n');
  });
});

describe('an image whose init must be PID 1', () => {
  let image: string;
  beforeAll(async () => {
    image = await wrapped(
      's6-overlay',
      script('/init', 'exec s6-overlay-suexec "$@"'),
      'RUN install -D /usr/bin/true /usr/lib/systemd/systemd',
      'RUN ln -s ../lib/systemd/systemd /usr/sbin/init',
      'ENTRYPOINT ["/init"]',
      'CMD ["sleep", "infinity"]',
    );
  });

  it.each([
    ['s6-overlay', {}],
    ['systemd', { ROLLCALL_COMMAND: '/sbin/init', ROLLCALL_ENTRYPOINT: 'off' }],
  ])('exits at once and says what to use instead of %s', async (name, env) => {
    const { exitCode, output } = await runToEnd({ image, env });
    expect(exitCode).toBe(78);
    expect(output).toContain(`starts ${name}, which must be PID 1`);
    expect(output).toContain('rollcall add');
  });

  it('runs a command that does without that init', async () => {
    expect(await appOutput(image, { ROLLCALL_COMMAND: 'echo done' })).toBe('done\n');
  });
});

it('a long-running command on rollcall/webapp explains why there is no node', async () => {
  const container = await stage.run({ image: 'rollcall/webapp', cmd: ['sleep', 'infinity'] });
  const { stdout, stderr } = await until('the explanation', () => container.output(), {
    accept: (output) => output.stderr.includes('ROLLCALL_COMMAND'),
  });
  expect(stderr).toContain('its command (sleep) runs instead of Rollcall');
  expect(stdout).toBe('');
});

it('/init does not start a second node in the container of a running one', async () => {
  const node = await stage.run({ image: 'rollcall/webapp' });
  await until('the node to be healthy', async () => (await node.list('/run/rollcall')).includes('healthy'));
  expect(await node.exec(['/init'])).toMatchObject({
    exitCode: 78,
    stderr: expect.stringContaining('already runs'),
  });
});
