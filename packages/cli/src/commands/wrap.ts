import { commandLine } from '@rollcall/deploy';
import { type AppPort, wrap as wrapImage } from '@rollcall/drivers';
import { image } from '../options/common-options.ts';
import { required, single } from '../options/options.ts';
import { defineCommand } from './command.ts';

export const wrap = defineCommand({
  usage: 'wrap <image>',
  summary: 'Add the Rollcall runtime to an existing image',
  details: [
    "The app runs with the original image's ENTRYPOINT, CMD, USER, WORKDIR and STOPSIGNAL. It is ready when " +
      'its port accepts connections and its HEALTHCHECK passes. `rollcall up` and `rollcall deploy` need no' +
      ' wrapped image. An unrelated image that has the default name is never overwritten.',
  ],
  options: {
    image: required(image({ description: 'Image to wrap' })),
    tag: image({
      description: 'Name of the new image',
      defaultText: 'the original name, with "node" added to its tag',
    }),
    port: single<AppPort>({
      description: 'Port that the app listens on, or none for a worker',
      placeholder: 'PORT',
      defaultText: 'the port that the image exposes',
      allowed: 'an integer from 1 to 65535, or none',
      read: (text) => {
        if (text === 'none') return text;
        const port = Number(text);
        return /^\d{1,5}$/.test(text) && port >= 1 && port <= 65_535 ? port : undefined;
      },
    }),
  },
  examples: [
    ['Create my-app:node', 'rollcall wrap my-app'],
    ['Wrap an image that exposes no port', 'rollcall wrap my-shop:2 --port 8000 --tag shop-node:2'],
  ],
  locks: false,
  async run({ image: name, tag, port }, host) {
    const engine = await host.connect();
    const wrapped = await wrapImage(engine, name, {
      tag,
      port,
      commandFor: (each) => commandLine(`wrap ${name} --port ${each}`),
      host,
    });
    host.stdout.write(`${wrapped.tag} ${wrapped.isReused ? 'is up to date' : `was built from ${name}`}\n`);
  },
});
