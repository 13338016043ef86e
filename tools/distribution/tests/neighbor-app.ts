import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { AMPLE_TIME, dockerTool, type Stage } from '@rollcall/testkit';
import { expect } from 'vitest';
import { Terminal } from './terminal.ts';

/** Both `web` and `db` run this. Every response names the app, as does the first message of a WebSocket. */
const SERVER = `
const app = process.env.APP;
const page = '<p></p><script>new WebSocket("wss://" + location.host).onmessage = ({ data }) => {' +
  'document.querySelector("p").textContent = data + " " + performance.getEntriesByType("navigation")[0].nextHopProtocol;' +
  'fetch("/release") }</script><img src="/held">';
let release;
const released = new Promise((resolve) => (release = resolve));
process.on('SIGTERM', () => process.exit());
require('node:http').createServer(async ({ url }, response) => {
  if (url === '/page') return response.setHeader('content-type', 'text/html').end(page);
  if (url === '/release') release();
  if (url === '/held') await released;
  if (!url.startsWith('/call/')) return response.end(app);
  const called = fetch('http://' + url.slice(6), { signal: AbortSignal.timeout(5000) });
  response.end(await called.then((each) => each.text(), () => 'unreachable'));
}).on('upgrade', ({ headers }, socket) => {
  const key = headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
  const accept = require('node:crypto').createHash('sha1').update(key).digest('base64');
  const text = app + ' ' + headers['x-forwarded-for'];
  socket.on('error', () => {}).on('end', () => socket.end()).resume();
  socket.write('HTTP/1.1 101 OK\\r\\nConnection: upgrade\\r\\nUpgrade: websocket\\r\\nSec-WebSocket-Accept: ' + accept + '\\r\\n\\r\\n');
  socket.write(Buffer.from([0x81, text.length, ...Buffer.from(text)]));
}).listen(3000);`;

export const DEPLOY = 'deploy --watch 0 --ready-limit 300';

/** @returns the name of the image that all apps run */
export async function neighborImage(stage: Stage, name: string): Promise<string> {
  const lines = [
    `FROM ${await stage.nodeImage()}`,
    `RUN echo ${Buffer.from(SERVER).toString('base64')} | base64 --decode > /server.cjs`,
    'EXPOSE 3000',
    'CMD ["node", "/server.cjs"]',
  ];
  return await stage.image(name, lines.join('\n'));
}

interface AppSettings {
  readonly name: string;
  readonly image: string;
  readonly route: string;
  /** The top-level keys of x-rollcall. */
  readonly keys: object;
  /** Further keys of the service `web`. */
  readonly web?: object;
}

/** The repository of one of several apps on a server. All have the services `web` and `db`. */
export class NeighborApp {
  readonly terminal: Terminal;
  readonly #settings: AppSettings;

  static async open(
    stage: Stage,
    settings: AppSettings,
    variables: Readonly<Record<string, string>> = {},
  ): Promise<NeighborApp> {
    const DOCKER_CONFIG = dirname(dirname(await dockerTool('docker-compose')));
    const terminal = await Terminal.withCli(await stage.directory(), {
      DOCKER_CONFIG,
      NO_COLOR: '1',
      ...variables,
    });
    const app = new NeighborApp(terminal, settings);
    await terminal.run(`echo APP=${settings.name} > .env`);
    await app.configure();
    return app;
  }

  private constructor(terminal: Terminal, settings: AppSettings) {
    this.terminal = terminal;
    this.#settings = settings;
  }

  get name(): string {
    return this.#settings.name;
  }

  /** Writes the app file, with these changes to the original settings. */
  async configure(changes: Partial<AppSettings> = {}): Promise<void> {
    const { name, image, route, keys, web } = { ...this.#settings, ...changes };
    const services = {
      web: {
        image,
        environment: { APP: '$APP', ...AMPLE_TIME },
        deploy: { replicas: 1 },
        'x-rollcall': { route },
        ...web,
      },
      db: { image, environment: { APP: 'db of $APP' } },
    };
    await writeFile(
      join(this.terminal.directory, 'compose.yaml'),
      JSON.stringify({ name, 'x-rollcall': keys, services }),
    );
  }

  /** @returns stdout and stderr, followed by the exit code of a command that fails */
  async run(words: string, program = 'rollcall'): Promise<string> {
    return await this.terminal.run(`${program} ${words} < /dev/null 2>&1 || echo "exit $?"`);
  }

  async succeed(words: string, program?: string): Promise<string> {
    const output = await this.run(words, program);
    expect(output).not.toMatch(/exit \d+\n$/);
    return output;
  }
}
