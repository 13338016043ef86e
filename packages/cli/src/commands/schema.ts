import { appFileSchema } from '@rollcall/app-file/internal';
import { defineCommand } from './command.ts';

export const schema = defineCommand({
  usage: 'schema',
  summary: 'Print a JSON Schema with which editors complete x-rollcall',
  details: [
    'Refer to it in the first line of your Compose file: `# yaml-language-server: $schema=rollcall.schema.json`.',
  ],
  options: {},
  examples: [['Save it next to compose.yaml', 'rollcall schema > rollcall.schema.json']],
  locks: false,
  run: async (_, host) => host.printJson(appFileSchema()),
});
