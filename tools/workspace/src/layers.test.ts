import { expect, it } from 'vitest';
import { layerProblems } from './layers.js';

it.each([
  ['plan/a.ts', "import { a } from '../model/a.ts'; import { b } from './risks/b.ts';", []],
  ['index.ts', "export { a } from './plan/a.ts';", []],
  ['model/a.ts', "import type { A } from '../plan/a.ts';", ['it imports plan/a.ts from a higher layer']],
  ['plan/a.ts', "await import('../index.ts');", ['it imports index.ts from a higher layer']],
  ['planet/a.ts', '', ['its directory is in no layer']],
])('judges %s: %s', (file, text, problems) => {
  expect(layerProblems(['model', 'plan'], file, text)).toEqual(problems);
});
