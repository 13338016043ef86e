import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { requireCluster } from '@rollcall/deploy';
import { openDashboardTunnel } from '@rollcall/drivers';
import { clusterOptions, port } from '../options/common-options.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer' };

export const dashboard = defineCommand({
  usage: 'dashboard',
  summary: "Open an app's dashboard through the connection to its server",
  details: [
    'The command forwards a port on 127.0.0.1 to the dashboard until you press Ctrl-C, and prints its URL. On a ' +
      'terminal, it also opens your browser. The server needs neither a public dashboard port nor SSH port forwarding.',
  ],
  options: {
    port: port({ description: 'Port on this machine', defaultText: 'any free port' }),
    ...clusterOptions,
  },
  examples: [
    ['Open the dashboard', 'rollcall dashboard'],
    ["Open a preview's dashboard at a fixed port", 'rollcall dashboard --preview pr-42 --port 9000'],
  ],
  locks: false,
  async run(values, host) {
    const { stdout, progress, signal } = host;
    const driver = await openCluster(values, host);
    await requireCluster(await driver.read());
    const onError = ({ message }: Error) => progress.warn(message);
    const local = await openDashboardTunnel(driver, { port: values.port ?? 0, signal, onError });
    const url = `http://127.0.0.1:${local}/rollcall`;
    stdout.write(`${url}\n`);
    progress.print('Press Ctrl-C to close the connection.\n');
    if (stdout.isTTY) openBrowser(url);
    await once(signal, 'abort');
  },
});

/** Without a browser, the printed URL is enough. */
function openBrowser(url: string): void {
  spawn(OPENERS[process.platform] ?? 'xdg-open', [url], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref();
}
