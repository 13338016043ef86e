import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseHolder, thisProcess } from './holder.ts';

it('reads back the label of any command, and rejects a truncated one', () => {
  const property = fc.property(fc.string(), fc.nat(), (command, cut) => {
    const holder = thisProcess(command);
    const label = JSON.stringify(holder);
    expect(parseHolder(label)).toEqual(holder);
    expect(parseHolder(label.slice(0, cut % label.length))).toBeUndefined();
  });
  fc.assert(property);
});
