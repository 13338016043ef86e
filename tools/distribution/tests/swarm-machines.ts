import {
  hostImage,
  NestedEngine,
  newestEngineOptions,
  SERVER_IMAGES,
  SSHD,
  SshServer,
  type Stage,
  type TestContainer,
  until,
  untilListening,
} from '@rollcall/testkit';

/** The machines and the sshd share this directory, which has the socket of each engine. */
const SOCKETS = '/engines';

/** A container with Debian's newest Docker that stands in for a server. */
export class Machine {
  readonly name: string;
  readonly engine: NestedEngine;
  /** The path of the engine's socket on this machine. */
  readonly socket: string;

  constructor(name: string, engine: NestedEngine, sockets: string) {
    this.name = name;
    this.engine = engine;
    this.socket = `${sockets}/${name}.sock`;
  }

  /** The engine's address, for the `ssh` of its `SwarmMachines`. */
  get host(): string {
    return `ssh://server${SOCKETS}/${this.name}.sock`;
  }

  get url(): string {
    return `http://127.0.0.1:${this.engine.container.port(80)}`;
  }

  async docker(...args: string[]): Promise<string> {
    return await this.engine.run('docker', ...args);
  }

  async address(): Promise<string> {
    const { Networks } = (await this.engine.container.inspect()).NetworkSettings;
    return Object.values(Networks)[0]?.IPAddress ?? '';
  }

  /** Runs an sshd at the machine's own address, until the machine restarts. */
  async startSshd(stage: Stage): Promise<void> {
    const network = `container:${this.engine.container.id}`;
    const binds = [`${this.socket}:/run/docker.sock`];
    await untilListening(await stage.run({ image: await hostImage(stage), cmd: SSHD, network, binds }));
  }

  /** Keeps packets for an address from leaving the machine, unless an overlay network carries them. */
  async confine(address: string): Promise<void> {
    const rule = ['POSTROUTING', '--out-interface', 'eth+', '--destination', address, '--jump', 'DROP'];
    await this.engine.run('/links/iptables', '--table', 'mangle', '--insert', ...rule);
  }

  /** Drops the incoming packets that match an iptables rule, while an action runs. */
  async dropping<T>(rule: readonly string[], action: () => Promise<T>): Promise<T> {
    const change = (how: string) =>
      this.engine.run('/links/iptables', '--table', 'mangle', how, 'INPUT', ...rule, '--jump', 'DROP');
    await change('--insert');
    try {
      return await action();
    } finally {
      await change('--delete');
    }
  }
}

/** Machines in one network, which this machine reaches through a real sshd. */
export class SwarmMachines {
  readonly all: readonly Machine[];
  readonly network: string;
  /** For PATH: has an `ssh` that can log in. */
  readonly bin: string;

  /** @param bare the machines that lack Rollcall's images, for tests of their delivery */
  static async start(
    stage: Stage,
    names: readonly string[],
    bare: readonly string[] = [],
  ): Promise<SwarmMachines> {
    const [options, image, network, sockets] = await Promise.all([
      newestEngineOptions(stage),
      hostImage(stage),
      stage.network(),
      stage.directory(),
    ]);
    const shared = `${sockets}:${SOCKETS}`;
    // The sshd keeps the engines' data mounted, so that it survives their restarts without waiting for a disk.
    const volumes = await Promise.all(names.map((name) => stage.memoryVolume(name)));
    const binds = [shared, ...volumes.map((volume) => `${volume}:/data/${volume}`)];
    const start = async (name: string, index: number) => {
      const engine = await NestedEngine.start(stage, {
        ...options,
        dataDirectory: volumes[index] as string,
        network,
        hostname: name,
        aliases: [`${name}.rollcall.test`],
        ports: [80, 443],
        images: bare.includes(name) ? [] : SERVER_IMAGES,
        binds: [...options.binds, shared],
        flags: `${options.flags} --host unix://${SOCKETS}/${name}.sock`,
      });
      return new Machine(name, engine, sockets);
    };
    const [sshd, ...machines] = await Promise.all([
      stage.run({ image, cmd: SSHD, network, ports: [22], binds }),
      ...names.map(start),
    ]);
    return new SwarmMachines(
      machines as Machine[],
      network,
      (await SshServer.attach(stage, sshd as TestContainer)).bin,
    );
  }

  private constructor(all: readonly Machine[], network: string, bin: string) {
    this.all = all;
    this.network = network;
    this.bin = bin;
  }
}

/** @param heartbeat long by default: a host counts as down after three missed ones, which a busy machine delays */
export async function formSwarm(manager: Machine, worker: Machine, heartbeat = '30s'): Promise<void> {
  await manager.docker('swarm', 'init', '--dispatcher-heartbeat', heartbeat);
  await joinSwarm(manager, worker);
}

export async function joinSwarm(manager: Machine, worker: Machine): Promise<void> {
  const token = await manager.docker('swarm', 'join-token', '--quiet', 'worker');
  await worker.docker('swarm', 'join', '--token', token, `${await manager.address()}:2377`);
  await untilHostIs('ready', manager, worker);
}

export async function untilHostIs(
  state: 'ready' | 'down',
  manager: Machine,
  { name }: Machine,
): Promise<void> {
  await until(
    `${name} to be ${state}`,
    () => manager.docker('node', 'inspect', '--format', '{{.Status.State}}', name),
    {
      accept: (seen) => seen === state,
    },
  );
}

export async function untilManagers(count: number, manager: Machine): Promise<void> {
  await until(`${count} managers`, () => manager.docker('node', 'ls', '--format', '{{.ManagerStatus}}'), {
    accept: (states) => states.match(/\w+/g)?.length === count && !states.includes('Unreachable'),
  });
}

export async function untilNothingRuns(machine: Machine): Promise<void> {
  await until(`no container on ${machine.name}`, () => machine.docker('ps', '--format', '{{.Names}}'), {
    accept: (names) => names === '',
  });
}
