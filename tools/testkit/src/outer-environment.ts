/**
 * Variables that npm, Nx, vitest and CI set for the programs that they run. npm's registry settings are the machine's.
 */
const SET_BY_RUNNERS =
  /^(npm_(?!config_(registry|cafile|cache|userconfig)$)|NX_|LERNA_|VITEST|INIT_CWD$|NODE(_ENV|_CHANNEL_FD)?$|(FORCE_)?COLOR$|TEST$|MODE$|DEV$|PROD$|SSR$|BASE_URL$|CI$)/;

/**
 * The environment of a terminal on this machine, without the variables of test runners. Colours are off, as tests read
 * the output.
 *
 * @param environment default: this process's
 */
export function outerEnvironment(
  environment: Readonly<NodeJS.ProcessEnv> = process.env,
): Record<string, string> {
  const kept = Object.entries(environment).flatMap(([name, value]) =>
    value === undefined || SET_BY_RUNNERS.test(name) ? [] : [[name, value] as const],
  );
  const path = (environment['PATH'] ?? '')
    .split(':')
    .filter((directory) => !directory.includes('/node_modules'));
  return { ...Object.fromEntries(kept), PATH: path.join(':'), NO_COLOR: '1' };
}
