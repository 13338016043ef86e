import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { Summary } from './tools/workspace/src/summary.js';
import { testProjects } from './tools/workspace/src/test-projects.js';

const path = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

export default defineConfig({
  root: path('.'),
  // The packages' own sources: nothing has to be built to be tested.
  resolve: { conditions: ['@rollcall/source'] },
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
    globalSetup: path('tools/workspace/src/test-directory.js'),
    // Nx asks for colours, which processes that tests start would take for theirs.
    env: { FORCE_COLOR: '0' },
    // A limit for what hangs, not a measure: containers start and stop in these tests.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // A process for each file costs more than most files' tests, so they share a few.
    isolate: false,
    // The results of the run before would change the order of files.
    cache: false,
    // A message is to show what was there: the end of `npm test` tells no more than messages.
    chaiConfig: { truncateThreshold: 1000 },
    reporters: ['default'],
  },
});
