/** The entry point of both s6 services: `main.js write SETTINGS` and `main.js ship SETTINGS`. */
import { readSettings } from './settings.ts';
import { Shipper } from './shipper.ts';
import { Writer } from './writer.ts';

const [work, file = ''] = process.argv.slice(2);
const settings = readSettings(file);

if (work === 'write') {
  const writer = new Writer(settings);
  process.on('SIGTERM', () => writer.stop());
  writer.run();
} else {
  const log = (line: string) => void process.stdout.write(`${line}\n`);
  const shipper = new Shipper(settings, log);
  const end = () => {
    const waiting = shipper.waiting();
    if (waiting > 0)
      log(
        `exiting with ${waiting} lines that the collector may not have received; they remain in ${settings.folder}`,
      );
    process.exit(0);
  };
  process.on('SIGTERM', () => setTimeout(end, shipper.stop()).unref());
  await shipper.run();
  end();
}
