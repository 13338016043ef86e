import { type ChildProcess, spawn } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { request, Stage, until } from '@rollcall/testkit';
import { OPCODE, Websocket } from '@rollcall/testkit/websocket';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

const SERVER = fileURLToPath(new URL('../rootfs/opt/rollcall/demo/server.js', import.meta.url));

interface Greeting {
  ip: string;
  host: string;
  sessionViews: number;
  id: string;
}

describe('the demo app', () => {
  let app: ChildProcess;
  let port: number;
  const at = (path: string) => new URL(path, `http://127.0.0.1:${port}`);
  const post = (path: string, body: string | Buffer) => request(at(path), { method: 'POST', body });

  beforeAll(async () => {
    const server = spawn(process.execPath, [SERVER], {
      env: { ...process.env, ROLLCALL_PORT: '0' },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    app = server;
    const [line] = (await once(server.stdout, 'data')) as [Buffer];
    port = Number(/port (\d+)/.exec(line.toString())?.[1]);
  });
  afterAll(() => void app.kill('SIGKILL'));

  it('responds with its address and host name', async () => {
    const response = await request(at('/'));
    const { ip, host } = response.json<Greeting>();
    expect(response.json()).toMatchObject({ hello: 'world!' });
    expect(response.headers['x-backend-ip']).toBe(ip);
    expect(host).not.toBe('');
  });

  it('counts the views of each session', async () => {
    const first = await request(at('/'));
    const cookie = first.headers['set-cookie']?.[0]?.split(';')[0] ?? '';
    expect(cookie).toBe(`NODESESSID=${first.json<Greeting>().id}`);
    const second = await request(at('/'), { headers: { cookie: `other=1; ${cookie}` } });
    expect(second.json<Greeting>()).toMatchObject({ id: first.json<Greeting>().id, sessionViews: 2 });
    expect(second.headers['set-cookie']).toBeUndefined();
    expect((await request(at('/'))).json<Greeting>().sessionViews).toBe(1);
  });

  it('starts a new session for an unknown session ID', async () => {
    const response = await request(at('/'), { headers: { cookie: 'NODESESSID=of-another-node' } });
    expect(response.json<Greeting>().sessionViews).toBe(1);
    expect(response.json<Greeting>().id).not.toBe('of-another-node');
  });

  it('delays GET /, but not GET /health', async () => {
    await post('/delay', '{"delay": 60000}');
    const delayed = httpRequest(at('/'), { agent: false }).end();
    const answered = once(delayed, 'response').then(
      () => 'answered',
      () => 'not answered',
    );
    const health = request(at('/health')).then(({ status }) => status);
    expect(await Promise.race([answered, health])).toBe(200);
    delayed.destroy();
    expect((await post('/delay', '{"delay": 0}')).json()).toEqual({ delay: 0 });
    expect((await request(at('/'))).status).toBe(200);
  });

  it.each(['', 'null', '{}', '{"delay": "5"}', '{"delay": -1}', '{"delay": 60001}', ' '.repeat(5_000)])(
    'rejects a delay of %j and names the allowed values',
    async (body) => {
      const response = await post('/delay', body);
      expect(response.status).toBe(400);
      expect(response.text()).toContain('must');
    },
  );

  it('responds to an upload with its size and hash', async () => {
    const body = randomBytes(3_000_000);
    const sha256 = createHash('sha256').update(body).digest('hex');
    expect((await post('/echo', body)).json()).toMatchObject({ bytes: body.length, sha256 });
  });

  it('sends the requested number of bytes', async () => {
    expect((await request(at('/download?bytes=1000001'))).body.length).toBe(1_000_001);
    expect((await request(at('/download?bytes=many'))).status).toBe(400);
  });

  it('responds after the requested time', async () => {
    expect((await request(at('/slow?ms=5'))).json()).toMatchObject({ ms: 5 });
  });

  it('sends events', async () => {
    const response = await request(at('/events?count=2'));
    expect(response.headers['content-type']).toBe('text/event-stream');
    expect(response.text().match(/^id: \d+$/gm)).toEqual(['id: 1', 'id: 2']);
  });

  it('responds to unknown paths with 404', async () => {
    expect((await request(at('/nothing-here'))).status).toBe(404);
    expect((await request(`http://127.0.0.1:${port}//`)).status).toBe(404);
    expect((await request(at('/health'))).status).toBe(200);
  });

  describe('over a websocket', () => {
    let websocket: Websocket;

    beforeAll(async () => {
      websocket = await Websocket.open(at('/ws'));
    });
    afterAll(() => websocket.close());

    it.each([0, 5, 125, 126, 70_000])('echoes a text of %i bytes', async (length) => {
      const payload = Buffer.alloc(length, 'a');
      websocket.send(OPCODE.text, payload);
      expect(await websocket.receive()).toEqual({ opcode: OPCODE.text, payload });
    });

    it('responds to a ping', async () => {
      websocket.send(OPCODE.ping, Buffer.from('are you there'));
      expect(await websocket.receive()).toEqual({
        opcode: OPCODE.pong,
        payload: Buffer.from('are you there'),
      });
    });

    it('closes when the client does', async () => {
      const status = Buffer.from([0x03, 0xe8]);
      websocket.send(OPCODE.close, status);
      expect(await websocket.receive()).toEqual({ opcode: OPCODE.close, payload: status });
      expect(await websocket.receive()).toBeUndefined();
    });
  });

  it('completes requests in flight after SIGTERM and exits with 0', async () => {
    const websocket = await Websocket.open(at('/ws'));
    const events = httpRequest(at('/events'), { agent: false }).end();
    const [stream] = (await once(events, 'response')) as [IncomingMessage];
    const upload = httpRequest(at('/echo'), { method: 'POST', headers: { expect: '100-continue' } });
    upload.flushHeaders();
    await once(upload, 'continue');

    const exited = once(app, 'exit');
    app.kill('SIGTERM');
    expect(await websocket.receive()).toEqual({ opcode: OPCODE.close, payload: Buffer.from([0x03, 0xe9]) });
    websocket.close();
    expect(await text(stream)).toContain('id: 1');
    upload.end('the rest');
    const [response] = (await once(upload, 'response')) as [IncomingMessage];
    expect(JSON.parse(await text(response))).toMatchObject({ bytes: 8 });
    expect(await exited).toEqual([0, null]);
  });
});

it("in a container it responds with that one's address and host name", async () => {
  const stage = await Stage.open('demo');
  onTestFinished(() => stage.close());
  const container = await stage.run({ image: 'rollcall/webapp', hostname: 's7', ports: [3000] });
  const response = await until('the app to respond', () =>
    request(`http://127.0.0.1:${container.port(3000)}/`),
  );
  expect(response.json()).toMatchObject({ ip: container.address, host: 's7' });
  expect(response.headers['x-backend-ip']).toBe(container.address);
});
