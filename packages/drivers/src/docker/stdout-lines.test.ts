import { Readable } from 'node:stream';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { stdoutLines } from './stdout-lines.ts';

const AT = '2026-01-31T12:00:00.000000001Z';

/** Frames a container's output as the engine does: https://docs.docker.com/reference/api/engine/ */
function frame(stream: 1 | 2, bytes: string | Buffer): Buffer {
  const content = Buffer.concat([Buffer.from(`${AT} `), Buffer.from(bytes)]);
  const head = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0]);
  head.writeUInt32BE(content.length, 4);
  return Buffer.concat([head, content]);
}

it('yields each line of stdout byte for byte, also one that came in parts', async () => {
  const odd = Buffer.from([0xff, 0x00, 0x0d, 0x0a]);
  const log = [
    frame(1, odd),
    frame(1, 'a '),
    frame(2, 'other\n'),
    frame(1, 'b\n'),
    frame(1, '\n'),
    frame(1, 'end'),
  ];
  const lines = [];
  for await (const { at, bytes } of stdoutLines([Buffer.concat(log)]))
    lines.push([at, bytes.toString('latin1')]);
  expect(lines).toEqual([odd.toString('latin1'), 'a b\n', '\n', 'end'].map((text) => [AT, text]));
});

it('yields the same lines wherever the engine splits them', async () => {
  const line = fc.array(fc.string({ minLength: 1 }), { minLength: 1, maxLength: 4 });
  const property = fc.asyncProperty(fc.array(line), fc.nat(), async (lines, cut) => {
    const frames = lines.flatMap((parts) =>
      [...parts, '\n'].flatMap((part) => [frame(1, part), frame(2, 'x\n')]),
    );
    const log = Buffer.concat(frames);
    const at = cut % (log.length + 1);
    const found: string[] = [];
    for await (const { bytes } of stdoutLines(Readable.from([log.subarray(0, at), log.subarray(at)])))
      found.push(bytes.toString());
    expect(found).toEqual(lines.map((parts) => `${parts.join('')}\n`));
  });
  await fc.assert(property);
});
