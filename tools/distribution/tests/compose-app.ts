import { cp, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { execIn } from '@rollcall/docker';
import { dockerTool, type Stage, substituteImages, threeFreePorts } from '@rollcall/testkit';
import { expect } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';

/** Prints the arguments, each a NAME:PORT, that accept a connection. The final dot disables search domains. */
const CONNECT = `for target; do (: <> "/dev/tcp/\${target/:/./}") 2> /dev/null && echo "$target" & done; wait`;

type Labels = Readonly<Record<string, string>>;

/** The variables with which the apps publish their ports, and the port of the balancer's dashboard. */
type Ports = Readonly<Record<'WEB_PORT' | 'API_PORT' | 'MONITOR_PORT' | 'STATS_PORT', string>>;

/** A copy of a directory in `compose-apps`, and a view of its containers that is the same for Compose and Rollcall. */
export class ComposeApp {
  readonly ports: Ports;
  readonly #stage: Stage;
  readonly #project: string;
  readonly #terminal: Terminal;
  #events: Readable | undefined;
  #history: Record<string, string[]> = {};

  /** @param images the stand-in for each repository */
  static async open(
    stage: Stage,
    name: string,
    images: Readonly<Record<string, string>>,
  ): Promise<ComposeApp> {
    const project = `${name}${randomLetters()}`;
    const directory = join(await stage.directory(), project);
    await cp(new URL(`compose-apps/${name}`, import.meta.url), directory, { recursive: true });
    await substituteImages(directory, images);
    const [WEB_PORT, API_PORT, MONITOR_PORT] = await threeFreePorts();
    let STATS_PORT = WEB_PORT;
    while (STATS_PORT === WEB_PORT) [STATS_PORT] = await threeFreePorts();
    const ports = { WEB_PORT, API_PORT, MONITOR_PORT, STATS_PORT };
    const DOCKER_CONFIG = dirname(dirname(await dockerTool('docker-compose')));
    const terminal = await Terminal.withCli(directory, { DOCKER_CONFIG, ...ports });
    // The modes of a checkout depend on its umask.
    await terminal.run('chmod -R u=rwX,go=rX .');
    return new ComposeApp(stage, project, terminal, ports);
  }

  private constructor(stage: Stage, project: string, terminal: Terminal, ports: Ports) {
    this.#stage = stage;
    this.#project = project;
    this.#terminal = terminal;
    this.ports = ports;
  }

  get directory(): string {
    return this.#terminal.directory;
  }

  /** Runs a command that has to succeed. @returns stdout and stderr */
  async run(line: string): Promise<string> {
    const output = await this.#terminal.run(`{ ${line}; } < /dev/null 2>&1 || echo "exit $?"`);
    expect(output, line).not.toMatch(/exit \d+\n$/);
    return output;
  }

  async edit(file: string, text: string, replacement: string): Promise<void> {
    const before = await readFile(join(this.directory, file), 'utf8');
    expect(before).toContain(text);
    await writeFile(join(this.directory, file), before.replace(text, replacement));
  }

  /** Starts a new `history`. */
  async record(): Promise<void> {
    this.#events?.destroy();
    const history: Record<string, string[]> = {};
    this.#history = history;
    const filters = JSON.stringify({ type: ['container'], event: ['start', 'die'] });
    this.#events = (await this.#stage.docker.getEvents({ filters })) as Readable;
    const lines = createInterface(this.#events).on('error', () => {});
    lines.on('line', (line) => {
      const { Action, Actor } = JSON.parse(line) as { Action: string; Actor: { Attributes: Labels } };
      const service = this.#serviceOf(Actor.Attributes);
      if (service) history[service] = [...(history[service] ?? []), Action === 'die' ? 'exit' : Action];
    });
  }

  /** For each service, the starts and exits of its containers in order, as the engine reported them. */
  get history(): Record<string, string> {
    return Object.fromEntries(Object.entries(this.#history).map(([name, all]) => [name, all.join(' ')]));
  }

  /** @returns the targets, each a NAME:PORT, to which a service can connect */
  async reachedFrom(service: string, targets: readonly string[]): Promise<string[]> {
    return (
      (await this.#exec(service, ['bash', '-c', CONNECT, 'bash', ...targets])).match(/\S+/g)?.sort() ?? []
    );
  }

  /** @returns a line with the mode and checksum for each file at or below the paths; none for a missing path */
  async files(service: string, paths: readonly string[]): Promise<string[]> {
    const script = `for path; do [ ! -e $path ] || find -L $path -type f -printf '%p %m ' -exec sh -c 'cksum < {}' ';'; done`;
    return (await this.#exec(service, ['sh', '-c', script, 'sh', ...paths])).match(/.+/g)?.sort() ?? [];
  }

  async close(): Promise<void> {
    this.#events?.destroy();
    await removeNamed(this.#stage.docker, this.#project);
    // Containers have written files that only root can delete.
    await this.run(
      '[ ! -d data ] || docker run --rm --volume "$PWD:/app" rollcall/debian:trixie rm -r /app/data',
    );
  }

  async #exec(service: string, argv: readonly string[]): Promise<string> {
    const { docker } = this.#stage;
    const found = (await docker.listContainers()).filter(({ Labels }) => this.#serviceOf(Labels) === service);
    expect(found, `the containers of ${service}`).toHaveLength(1);
    const result = await execIn(docker.getContainer(found[0]?.Id ?? ''), argv);
    expect(result).toMatchObject({ exitCode: 0, stderr: '' });
    return result.stdout;
  }

  /** An image that Compose has built passes the project's labels on to any container, but not the container's number. */
  #serviceOf(labels: Labels): string | undefined {
    if (labels['rollcall.cluster'] === this.#project && 'rollcall.role' in labels)
      return labels['rollcall.service'];
    const isInProject =
      labels['com.docker.compose.project'] === this.#project &&
      'com.docker.compose.container-number' in labels;
    return isInProject ? labels['com.docker.compose.service'] : undefined;
  }
}
