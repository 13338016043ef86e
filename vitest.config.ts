import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { Summary } from './tools/workspace/src/summary.js';
import { slowFirst } from './tools/workspace/src/test-durations.js';
import { testProjects } from './tools/workspace/src/test-projects.js';

const path = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

class SlowFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]) {
    return slowFirst(await super.sort(files));
  }
}

export default defineConfig({
  root: path('.'),
  // Packages resolve to their sources, so unit tests need no build.
  resolve: {
    conditions: ['@rollcall/source'],
    // The package does not export its test helpers, because they are not published.
    alias: { '@rollcall/deploy/testing': path('packages/deploy/src/testing.ts') },
  },
  ssr: { resolve: { conditions: ['@rollcall/source'] } },
  plugins: [
    {
      // The build embeds templates in the same way.
      name: 'templates-as-text',
      transform: (text, id) => (id.endsWith('.hbs') ? `export default ${JSON.stringify(text)};` : undefined),
    },
    {
      // `--reporter` would replace a configured reporter. This hook runs once for each project.
      name: 'summary',
      configureVitest: ({ vitest: { config } }) => {
        if (!config.reporters.some((reporter) => reporter.constructor.name === Summary.name))
          config.reporters.push(new Summary(path('.rollcall/test-summary')));
      },
    },
  ],
  test: {
    projects: testProjects(path('.')),
    sequence: { sequencer: SlowFirstSequencer },
    globalSetup: path('tools/workspace/src/test-directory.js'),
    setupFiles: [path('tools/workspace/src/property-seed.js')],
    // Nx forces colour, and processes that tests start would inherit that setting.
    env: { FORCE_COLOR: '0' },
    // These timeouts only catch hangs. They are long because tests start and stop containers.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // Files share processes, because starting one takes longer than most files' tests.
    isolate: false,
    // Cached results would change the order of files.
    cache: false,
    // The summary of `npm test` has no diffs, so messages must include the actual values.
    chaiConfig: { truncateThreshold: 5000 },
    reporters: ['default'],
  },
});
