import type { Plugin } from 'esbuild';

const LAZY_SESSION = `module.exports = (docker, auth, done) =>
  import('./session.js').then((session) => session.default(docker, auth, done)).catch(done);`;

/**
 * Keeps two large libraries that dockerode loads unconditionally out of a command's startup. ssh2 is left out, because
 * Rollcall uses the system's ssh. gRPC is loaded when a BuildKit build needs its session.
 */
export const leanDockerClient: Plugin = {
  name: 'lean-docker-client',
  setup({ onResolve, onLoad }) {
    const namespace = 'lean-docker-client';
    onResolve({ filter: /^ssh2$/ }, ({ path }) => ({ path, namespace, pluginData: { contents: '' } }));
    onResolve({ filter: /^\.\/session$/ }, ({ path, resolveDir }) =>
      /dockerode.lib$/.test(resolveDir)
        ? { path, namespace, pluginData: { contents: LAZY_SESSION, resolveDir } }
        : undefined,
    );
    onLoad({ filter: /.*/, namespace }, ({ pluginData }) => pluginData);
  },
};
