import type { TestContainer } from './container.ts';
import { withPackages } from './packages.ts';
import type { Stage } from './stage.ts';

const RECEIVED = '/var/log/received';

const CONFIGURATION = `module(load="imtcp")
input(type="imtcp" port="514")
input(type="imtcp" port="5140" SupportOctetCountedFraming="off")
template(name="line" type="string" string="%hostname% %app-name% %syslogseverity-text% %structured-data% %msg%\\n")
*.* action(type="omfile" file="${RECEIVED}" template="line")
`;

/** A message that the collector received. */
export interface Received {
  readonly node: string;
  readonly service: string;
  readonly severity: string;
  readonly sequenceId: number;
  readonly text: string;
}

/** @returns the name of an image with Debian's rsyslog */
export async function collectorImage(stage: Stage): Promise<string> {
  return await stage.image('collector', withPackages(['rsyslog']));
}

/**
 * A log collector with the host name `logs`. Port 514 accepts messages in any framing, 5140 only those that end with a
 * newline, as Fluent Bit and Fluentd do.
 */
export class LogCollector {
  readonly #container: TestContainer;

  private constructor(container: TestContainer) {
    this.#container = container;
  }

  /** @param image from `collectorImage` */
  static async create(stage: Stage, image: string, network: string): Promise<LogCollector> {
    const container = await stage.create({
      image,
      network,
      aliases: ['logs'],
      user: '0',
      cmd: ['rsyslogd', '-n', '-i', 'NONE', '-f', '/etc/collector.conf'],
      files: { '/etc/collector.conf': CONFIGURATION },
    });
    return new LogCollector(container);
  }

  async start(): Promise<void> {
    await this.#container.start();
  }

  /** Received messages are kept for the next start. */
  async stop(): Promise<void> {
    await this.#container.stop();
  }

  /** The text of its file, a line for each message. */
  async file(): Promise<string> {
    return (await this.#container.readFile(RECEIVED)) ?? '';
  }

  async received(): Promise<Received[]> {
    // The last line may be incomplete.
    return (await this.file()).split('\n').slice(0, -1).map(parse);
  }

  async textsOf(service: string): Promise<string[]> {
    return (await this.received()).filter((each) => each.service === service).map(({ text }) => text);
  }
}

function parse(line: string): Received {
  const [, node = '', service = '', severity = '', sequenceId, text = ''] =
    /^(\S+) (\S+) (\S+) \[meta sequenceId="(\d+)"\] ?(.*)$/.exec(line) ?? [];
  if (sequenceId === undefined) throw new Error(`not a message of a node: ${line}`);
  return { node, service, severity, sequenceId: Number(sequenceId), text };
}
