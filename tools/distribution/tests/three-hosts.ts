import { isHarmed, type RequestRecord } from '@rollcall/churn';
import { type Stage, until } from '@rollcall/testkit';
import { expect } from 'vitest';
import { randomLetters } from './named.ts';
import { requestsDuring, respondingAt, SwarmApp } from './swarm-app.ts';
import { formSwarm, joinSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';

/** The names of the hosts, sorted. */
export const ALL = ['one', 'three', 'two'];

/** Three machines, and an app with three web nodes that is not deployed yet. */
export class ThreeHosts {
  readonly machines: SwarmMachines;
  readonly all: readonly [Machine, Machine, Machine];
  readonly app: SwarmApp;

  /** @param bare the machines that lack Rollcall's images */
  static async start(stage: Stage, bare: readonly string[] = []): Promise<ThreeHosts> {
    const machines = await SwarmMachines.start(stage, ['one', 'two', 'three'], bare);
    const app = await SwarmApp.open(stage, machines);
    await app.set({ NODES: '3' });
    return new ThreeHosts(machines, app);
  }

  private constructor(machines: SwarmMachines, app: SwarmApp) {
    this.machines = machines;
    this.all = machines.all as [Machine, Machine, Machine];
    this.app = app;
  }

  /** Forms a Swarm whose manager is the first machine, and deploys the app to it. */
  async deploy(heartbeat?: string): Promise<void> {
    const [one, two, three] = this.all;
    await formSwarm(one, two, heartbeat);
    await joinSwarm(one, three);
    await this.app.configure({});
    await this.app.succeed('deploy --watch 0');
    await this.untilAllServe();
  }

  async harmedBy(change: () => Promise<unknown>, entries = this.machines.all): Promise<RequestRecord[]> {
    const requests = await requestsDuring(entries, change);
    console.log(`${requests.filter(isHarmed).length} of ${requests.length} requests harmed`);
    return requests.filter(isHarmed);
  }

  async webNodes(): Promise<string[]> {
    return (await this.app.ps())
      .nodes('web')
      .map(({ node }) => node)
      .sort();
  }

  async untilAllServe(): Promise<void> {
    await until('every host to serve from every node', async () => {
      const nodes = await this.webNodes();
      expect(nodes).toHaveLength(3);
      for (const machine of this.all) expect(await respondingAt(machine)).toEqual(nodes);
      return true;
    });
  }

  /** Gives one of Rollcall's images on the manager another layer. */
  async rebuild(image: string): Promise<void> {
    const [one] = this.all;
    await one.engine.container.writeFiles({
      '/context/Dockerfile': `FROM ${image}\nCOPY Dockerfile /opt/newer-${randomLetters()}\n`,
    });
    await one.docker('build', '--quiet', '--tag', image, '/context');
  }

  async logState(): Promise<void> {
    const script = 'docker node ls; docker service ps --no-trunc $(docker service ls --quiet)';
    console.log(await this.all[0].engine.run('sh', '-c', script).catch(String), await this.app.run('ps'));
  }
}
