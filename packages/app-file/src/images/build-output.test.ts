import { recordedProgress } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { BuildOutput } from './build-output.ts';

it('shows only the steps that run, with their output', () => {
  const progress = recordedProgress();
  const output = new BuildOutput(progress);
  const lines = [
    ...['#1 [web internal] load build context', '#1 DONE 0.0s'],
    ...['#2 [web 1/4] FROM docker.io/library/python', '#2 DONE 0.0s'],
    ...['#3 [web 2/4] RUN pip install', '#3 CACHED', ''],
    ...['#4 [web 3/4] COPY . .', '#4 DONE 0.1s'],
    ...['#5 [web 4/4] RUN make', '#5 0.312 compiling', '#5 DONE 1.0s'],
  ];
  for (const line of lines) output.add(line);
  expect(progress.lines.join('')).toBe('  [web 3/4] COPY . .\n  [web 4/4] RUN make\n    compiling\n');
});
