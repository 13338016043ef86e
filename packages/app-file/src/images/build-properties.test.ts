import { recordedProgress } from '@rollcall/deploy/testing';
import { ownBaseImages } from '@rollcall/drivers';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BuildOutput } from './build-output.ts';

it("finds Rollcall's images in any instruction that refers to one, but not in comments", async () => {
  const reference = fc.record({
    image: fc.stringMatching(/^rollcall\/[a-z]{1,8}$/),
    line: fc.constantFrom(
      'FROM %',
      'from --platform=linux/arm64 docker.io/%:latest AS base',
      'ARG BASE="%"',
      'COPY --from=% /a /b',
      'RUN --mount=type=bind,from=%,target=/a true',
      '# COPY --from=% /a /b',
    ),
  });
  const property = fc.asyncProperty(
    fc.array(reference),
    fc.constantFrom('\n', '\r\n'),
    async (references, end) => {
      const text = ['FROM node', ...references.map(({ image, line }) => line.replace('%', image))].join(end);
      const used = references.filter(({ line }) => !line.startsWith('#')).map(({ image }) => image);
      expect(await ownBaseImages({ dockerfile_inline: text })).toEqual([...new Set(used)]);
    },
  );
  await fc.assert(property);
});

it('shows the output of uncached steps verbatim, even if it resembles a status line', () => {
  const printed = fc.array(fc.oneof(fc.string(), fc.constantFrom('CACHED', '#1 DONE', '[web 1/2] RUN a')));
  const property = fc.property(fc.array(fc.option(printed)), (steps) => {
    const progress = recordedProgress();
    const output = new BuildOutput(progress);
    const expected = steps.flatMap((lines, step) => {
      const title = `[web ${step + 1}/${steps.length}] RUN make`;
      const rest = lines ? [...lines.map((line) => `0.312 ${line}`), 'DONE 1.0s'] : ['CACHED'];
      for (const line of [title, ...rest]) output.add(`#${step} ${line}`);
      return lines ? [`  ${title}\n`, ...lines.map((line) => `    ${line}\n`)] : [];
    });
    expect(progress.lines.join('')).toBe(expected.join(''));
  });
  fc.assert(property);
});
