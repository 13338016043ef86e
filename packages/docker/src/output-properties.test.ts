import fc from 'fast-check';
import { expect, it } from 'vitest';
import { frameOf, linesOf } from './output.ts';

it('reassembles the log lines of both streams from interleaved frames of any size', async () => {
  const lines = fc.array(fc.string({ unit: fc.constantFrom(...'a é€😀') }), { maxLength: 4 });
  const output = fc.record({ stdout: lines, stderr: lines });
  const property = fc.asyncProperty(output, fc.integer({ min: 1, max: 20 }), async (written, size) => {
    const stdout = Buffer.from([...written.stdout, ''].join('\n'));
    const stderr = Buffer.from([...written.stderr, ''].join('\r\n'));
    const frames: Buffer[] = [];
    for (let at = 0; at < Math.max(stdout.length, stderr.length); at += size) {
      frames.push(frameOf('stdout', stdout.subarray(at, at + size)));
      frames.push(frameOf('stderr', stderr.subarray(at, at + size)));
    }
    const read: typeof written = { stdout: [], stderr: [] };
    for await (const { stream, text } of linesOf(frames)) read[stream].push(text);
    expect(read).toEqual(written);
  });
  await fc.assert(property);
});
