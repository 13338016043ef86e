import { type Message, post } from '@rollcall/monitor';
import { request, Stage, until, withPackages } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';

test('a real ntfy server accepts long and non-ASCII text with a password or a token', async () => {
  const stage = await Stage.open('ntfy');
  onTestFinished(() => stage.close());
  const server = await stage.run({
    // Without the first package, apt would install all of systemd.
    image: await stage.image('ntfy', withPackages(['systemd-standalone-sysusers', 'ntfy'])),
    cmd: ['ntfy', 'serve', '--listen-http', ':80'],
    env: { NTFY_AUTH_FILE: '/tmp/users', NTFY_AUTH_DEFAULT_ACCESS: 'read-only', NTFY_PASSWORD: 'p@ss' },
    ports: [80],
  });
  const topic = `127.0.0.1:${server.port(80)}/shop`;
  const read = () => request(`http://${topic}/json?poll=1`);
  await until('ntfy to listen', read);
  const { stdout } = await server.exec([
    'sh',
    '-c',
    'ntfy user add --role admin ann && ntfy token add ann 2>&1',
  ]);
  const message: Message = {
    id: '1',
    app: 'shop',
    time: '',
    status: 'firing',
    kind: 'down',
    text: '語'.repeat(5_000),
  };
  const postAs = (login: string) => post({ url: `http://${login}@${topic}`, format: 'ntfy' }, message);

  expect(await postAs('ann:wrong')).toEqual({
    outcome: 'permanent',
    reason: 'it responded with 401 Unauthorized',
  });
  for (const login of ['ann:p%40ss', `:${/tk_\w+/.exec(stdout)}`])
    expect(await postAs(login)).toEqual({ outcome: 'delivered' });
  const lines = (await read()).text().trim().split('\n');
  const stored = { title: '🔴 shop: problem', priority: 4, message: expect.stringMatching(/^語+…$/) };
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([stored, stored]);
});
