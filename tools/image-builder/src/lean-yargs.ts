import type { Plugin } from 'esbuild';

/**
 * Replaces `string-width`, whose Unicode tables take longer to load than the rest of yargs. yargs needs it only to lay
 * out its help, which the CLI never prints.
 */
export const leanYargs: Plugin = {
  name: 'lean-yargs',
  setup({ onResolve, onLoad }) {
    const namespace = 'lean-yargs';
    onResolve({ filter: /^string-width$/ }, ({ path, importer }) =>
      /node_modules.(yargs|cliui|wrap-ansi)\b/.test(importer) ? { path, namespace } : undefined,
    );
    onLoad({ filter: /.*/, namespace }, () => ({ contents: 'export default (text) => text.length;' }));
  },
};
