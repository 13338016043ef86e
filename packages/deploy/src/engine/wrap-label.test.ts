import fc from 'fast-check';
import { expect, it } from 'vitest';
import { MADE_FROM, parseWrapLabel, wrapLabels } from './wrap-label.ts';

const text = fc.string({ unit: 'binary' });
const label = fc.record({
  finishedId: text,
  runtimeId: text,
  dockerfile: text,
  tag: text,
  source: text,
  content: text,
  inputs: text,
  isAutomatic: fc.boolean(),
  hasLocalRuntime: fc.boolean(),
});

it('reads back any label, and rejects a truncated one', () => {
  const property = fc.property(label, (written) => {
    const labels = wrapLabels(written);
    expect(parseWrapLabel(labels)).toEqual(written);
    expect(parseWrapLabel({ [MADE_FROM]: labels[MADE_FROM]?.slice(0, -1) ?? '' })).toBeUndefined();
  });
  fc.assert(property);
});
