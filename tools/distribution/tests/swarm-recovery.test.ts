import { POSTGRES, ResticServer, Stage, until } from '@rollcall/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { removeNamed } from './named.ts';
import { certificateAt, expectAllServing, SwarmApp } from './swarm-app.ts';
import { formSwarm, type Machine, SwarmMachines } from './swarm-machines.ts';

const COMPOSE_FILE = `x-rollcall:
  https: true
  backup:
    repository: \${REPOSITORY}
    password: \${PASSWORD}
    schedule: 0 3 29 2 *
    services: { db: postgres }
services:
  web:
    image: rollcall/webapp
    scale: 2
    depends_on: [db]
    x-rollcall: { route: "/,shop.localhost", port: 3000, check: /health }
  db:
    image: \${POSTGRES}
    environment: { POSTGRES_PASSWORD: secret }
    volumes: [db:/var/lib/postgresql/data]
volumes: { db: {} }
`;

test('a new Swarm gets the data, certificate and HTTPS secret of a lost one, and can restore again', async () => {
  const stage = await Stage.open('swarm-recovery');
  onTestFinished(() => stage.close());
  const machines = await SwarmMachines.start(stage, ['one', 'two', 'three']);
  const [one, two, three] = machines.all as [Machine, Machine, Machine];
  const [app, repository, postgres] = await Promise.all([
    SwarmApp.open(stage, machines, COMPOSE_FILE),
    ResticServer.start(stage, { network: machines.network }),
    stage.image('postgres', POSTGRES),
    one.docker('swarm', 'init', '--dispatcher-heartbeat', '30s'),
  ]);
  onTestFinished(() => removeNamed(stage.docker, app.name));
  const sql = (query: string) => app.succeed(`exec db -- psql -U postgres -Atc '${query}'`);
  const secretAt = async (machine: Machine) => {
    const balancer = await machine.docker(
      'ps',
      '--quiet',
      '--filter',
      `label=com.docker.swarm.service.name=${app.name}_ha`,
    );
    return await machine.docker('exec', balancer, 'cat', '/run/secrets/rollcall-https-secret');
  };
  await app.set({ REPOSITORY: repository.url(), PASSWORD: repository.password, POSTGRES: postgres });
  await app.configure({});
  await app.succeed('deploy --watch 0');
  const secret = await secretAt(one);
  // Even the backup that the first deploy takes has it.
  const stored = '/files/var/lib/rollcall/https/secret';
  expect(await repository.restic(['dump', '--tag', 'certificates', 'latest', stored])).toBe(secret);
  await sql('CREATE TABLE kept AS SELECT 42');
  const certificate = await until('a certificate', () => certificateAt(one));
  await app.succeed('backup');

  await Promise.all([one.engine.container.kill(), formSwarm(two, three)]);
  await app.configure({}, { cluster: { host: two.host } });
  expect(await app.run('deploy')).toContain('[DATA_MISSING]');
  await app.succeed('restore --ready-limit 600');
  expect(await sql('TABLE kept')).toMatch(/^42$/m);
  await expectAllServing([two, three], await app.ps());
  for (const machine of [two, three]) {
    expect(await secretAt(machine)).toBe(secret);
    expect(await certificateAt(machine)).toBe(certificate);
  }

  await sql('DROP TABLE kept');
  await app.succeed('restore --yes --ready-limit 600');
  expect(await sql('TABLE kept')).toMatch(/^42$/m);
  await expectAllServing([two, three], await app.ps());
}, 3_000_000);
