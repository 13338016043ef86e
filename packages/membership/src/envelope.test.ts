import fc from 'fast-check';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { openAnswer, openAsk, sealAnswer, sealAsk, sealRejection } from './envelope.ts';

const schema = v.object({ node: v.string() });
const envelope = { from: 's1', nonce: 'n', limitMs: 1_000, ask: { node: 'x' } };

test('a node can open what another one packs', () => {
  expect(openAsk(sealAsk(envelope), schema)).toEqual({ content: envelope });
  expect(openAnswer(sealAnswer({ node: 'x' }), schema)).toEqual({ content: { node: 'x' } });
  expect(openAnswer(sealRejection('no'), schema)).toEqual({ refused: 'no' });
});

test('a reason from another node is one short line', () => {
  const long = Buffer.from(JSON.stringify({ refused: `no\n\u001b[2J${'x'.repeat(900)}` }));
  expect(openAnswer(long, schema)).toEqual({ refused: expect.stringMatching(/^no\?\?\[2Jx{100,200}$/) });
  expect(sealRejection('x'.repeat(5_000)).length).toBeLessThan(300);
});

test('anything else is rejected with one line', () => {
  const bytes = fc.oneof(
    fc.uint8Array(),
    fc.json().map((text) => Buffer.from(text)),
  );
  fc.assert(
    fc.property(bytes, (mess) => {
      for (const opened of [openAsk(mess, schema), openAnswer(mess, schema)]) {
        expect(opened).toEqual({ refused: expect.stringMatching(/^\P{C}+$/u) });
      }
    }),
  );
});

test('any payload that matches the schema arrives unchanged', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), (node) => {
      const sent = { ...envelope, ask: { node } };
      expect(openAsk(sealAsk(sent), schema)).toEqual({ content: sent });
      expect(openAnswer(sealAnswer({ node }), schema)).toEqual({ content: { node } });
    }),
  );
});
