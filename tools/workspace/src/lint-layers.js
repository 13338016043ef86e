/** Part of `npm run lint`. Tests and their fixtures may import from any layer. */

import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { LAYERS, layerProblems } from './layers.js';
import { filesBelow, workspace } from './test-files.js';

for (const [name, layers] of Object.entries(LAYERS)) {
  const source = join(workspace, 'packages', name, 'src');
  for (const path of filesBelow(source)) {
    if (/\.test\.ts$|\/test-[^/]+$/.test(path)) continue;
    for (const problem of layerProblems(layers, relative(source, path), readFileSync(path, 'utf8'))) {
      console.error(`${relative(workspace, path)}: ${problem}. See tools/workspace/src/layers.js.`);
      process.exitCode = 1;
    }
  }
}
