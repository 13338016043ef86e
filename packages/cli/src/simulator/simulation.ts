import type { Overview } from '../cluster/overview/overview.ts';
import type { CommandHost } from '../commands/parser/command.ts';
import { rollback } from '../commands/rollback.ts';
import { recordingHost } from '../commands/test-host.ts';
import { applyApp } from '../deploy/app/apply.ts';
import { compileApp } from '../deploy/app/file/compile.ts';
import type { Project } from '../deploy/app/file/project.ts';
import { planApp } from '../deploy/app/plan.ts';
import { History } from '../deploy/releases/history.ts';
import { SingleHostOrchestrator } from '../deploy/single-host.ts';
import { CliError } from '../model/errors.ts';
import { TerminalProgress } from '../output/terminal-progress.ts';
import { type Link, memoryEngine } from './memory-engine.ts';
import { MemoryHost } from './memory-host.ts';
import { STARTUP_MS } from './memory-nodes.ts';
import { clock } from './virtual-clock.ts';

export const FAULTS = ['kill', 'reboot', 'failure', 'lost reply'] as const;

export interface Fault {
  readonly kind: (typeof FAULTS)[number];
  /** The number of engine calls that succeed first. */
  readonly after: number;
}

/** `killed`, or the error that the command reported. */
type Failure = 'killed' | CliError;

const CLUSTER = 'shop';
const ROLLOUT = { watch: 0, 'ready-limit': 5 };

/** Runs the real planner and executor on a host in memory. */
export class Simulation {
  readonly host = new MemoryHost();
  /** The engine calls of the last command. */
  calls: string[] = [];
  /** Runs after every engine call, and throws if an invariant is violated. */
  check: () => void = () => undefined;
  readonly #output = recordingHost();

  constructor() {
    clock.now = 0;
  }

  /** The output of all commands, with the faults. */
  get transcript(): string {
    return this.#output.text();
  }

  /** @param services as `docker compose config` prints them @returns the number of changes in the plan */
  async deploy(services: object, fault?: Fault): Promise<number | Failure> {
    const file = { name: CLUSTER, 'x-rollcall': { 'balancer-image': 'balancer' }, services };
    const { app, problems } = compileApp(file);
    if (!app) throw new Error(JSON.stringify(problems));
    const project: Partial<Project> = {
      reject: (found) => {
        if (found.length > 0) throw new Error(JSON.stringify(found));
      },
    };
    const loaded = {
      app,
      project: project as Project,
      contents: new Map(),
      checkout: undefined,
      provenance: {},
    };
    const images = new Map(app.services.map(({ service }) => [service, { name: 'app', config: {} }]));
    return await this.#run('deploy', fault, async (orchestrator, host) => {
      const cluster = await orchestrator.read();
      const [plan, history] = await Promise.all([planApp(loaded, images, cluster), History.read(cluster)]);
      await applyApp(loaded, plan, { cluster, history }, orchestrator, ROLLOUT, host);
      return plan.changes.length + plan.balancerChanges.length;
    });
  }

  async rollback(fault?: Fault): Promise<undefined | Failure> {
    const values = {
      ...ROLLOUT,
      release: undefined,
      'dry-run': false,
      yes: true,
      cluster: CLUSTER,
      file: [],
    };
    return await this.#run('rollback', fault, async (_, host) => void (await rollback.run(values, host)));
  }

  async problems(): Promise<Overview['problems'] | Failure> {
    return await this.#run('ps', undefined, async (orchestrator) => (await orchestrator.status()).problems);
  }

  async history(): Promise<History> {
    return await History.read({
      name: CLUSTER,
      engine: memoryEngine(this.host, async (_, effect) => effect()),
    });
  }

  async #run<T>(
    name: string,
    fault: Fault | undefined,
    command: (orchestrator: SingleHostOrchestrator, host: CommandHost) => Promise<T>,
  ): Promise<T | Failure> {
    const { stderr } = this.#output;
    stderr.write(`$ ${name}\n`);
    this.calls = [];
    // A command takes about a second to start.
    clock.now += 1000;
    const outcome = new Promise<T | Failure>((resolve, reject) => {
      const engine = memoryEngine(
        this.host,
        this.#link(fault, () => resolve('killed'), reject),
      );
      const unused = async () => undefined;
      const host: CommandHost = {
        ...this.#output,
        signal: new AbortController().signal,
        progress: new TerminalProgress(stderr),
        directory: '/',
        connect: async () => engine,
        lock: unused,
        render: String,
        print: unused,
        printJson: unused,
        useComposeProject: unused,
      };
      command(new SingleHostOrchestrator(engine, CLUSTER, host), host).then(resolve, (error) =>
        error instanceof CliError ? resolve(error) : reject(error),
      );
    });
    return await clock.run(outcome);
  }

  #link(fault: Fault | undefined, kill: () => void, violate: (error: unknown) => void): Link {
    return async (name, effect) => {
      // Unequal latencies interleave concurrent calls.
      await clock.sleep(1 + ((clock.now * 7 + name.length) % 5));
      const kind = this.calls.push(name) - 1 === fault?.after ? fault.kind : undefined;
      if (kind) this.#output.stderr.write(`* ${kind} at ${name}\n`);
      if (kind === 'reboot') {
        this.host.reboot();
        clock.now += STARTUP_MS;
      }
      if (kind === 'kill' || kind === 'reboot') return await new Promise<never>(kill);
      if (kind === 'failure') throw new CliError('ENGINE_FAILED', `${name} failed`);
      const result = effect();
      try {
        this.check();
      } catch (error) {
        violate(error);
      }
      if (kind === 'lost reply') throw new CliError('ENGINE_ABSENT', `the reply to ${name} was lost`);
      return result;
    };
  }
}
