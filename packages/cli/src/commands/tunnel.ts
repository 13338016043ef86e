import { once } from 'node:events';
import { createContext, requireCluster } from '@rollcall/deploy';
import { openServiceTunnel } from '@rollcall/drivers/internal';
import { clusterOptions, port, target } from '../options/common-options.ts';
import { required } from '../options/options.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const tunnel = defineCommand({
  usage: 'tunnel <service>',
  summary: "Open a service's port on this machine",
  details: [
    'The command forwards a port on 127.0.0.1 to the service until you press Ctrl-C, and prints that address. ' +
      'The server publishes no port, and needs no SSH port forwarding.',
  ],
  options: {
    service: required(target({ description: 'Name of a service or a node' })),
    port: port({ description: 'Port on this machine', defaultText: 'any free port' }),
    'remote-port': port({ description: 'Port of the service', defaultText: 'the first that it exposes' }),
    ...clusterOptions,
  },
  examples: [
    ['Reach the database at 127.0.0.1:15432', 'rollcall tunnel db --port 15432'],
    ["Reach a broker's management page", 'rollcall tunnel rabbitmq --remote-port 15672'],
  ],
  locks: false,
  async run(values, host) {
    const { stdout, progress, signal } = host;
    const { service } = values;
    const driver = await openCluster(values, host);
    const context = createContext(driver, await requireCluster(await driver.read()), host);
    const onError = ({ message }: Error) => progress.warn(message);
    const { local, remote } = await openServiceTunnel(
      service,
      values['remote-port'],
      { port: values.port ?? 0, signal, onError },
      context,
    );
    stdout.write(`127.0.0.1:${local}\n`);
    progress.print(
      `That address leads to ${service}:${remote} of ${context.name} at ${context.engine.host}. Press Ctrl-C to close it.\n`,
    );
    await once(signal, 'abort');
  },
});
