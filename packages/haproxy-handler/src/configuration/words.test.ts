import { escapeHaproxy } from '@rollcall/templating';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { wordsOf } from './words.ts';

const value = fc.string({ unit: fc.constantFrom(...'ax2 #\'"\\{}$é😀'), minLength: 1 });

it.each<[string, (text: string) => string]>([
  ['escaped by a template', escapeHaproxy],
  ['escaped by a template inside double quotes', (text) => `"${escapeHaproxy(text)}"`],
  ['in double quotes', (text) => `"${text.replace(/["\\$]/g, '\\$&')}"`],
  ['in single quotes', (text) => `'${text.replaceAll("'", "'\\''")}'`],
])('reads back any words that are %s', (_, quote) => {
  const property = fc.property(fc.array(value, { minLength: 1 }), (words) => {
    expect(wordsOf(`  ${words.map(quote).join(' \t')} # a comment`, {})).toEqual(words);
  });
  fc.assert(property);
});

it('inserts the value of a variable verbatim, and only inside double quotes', () => {
  const property = fc.property(value, (text) => {
    const words = wordsOf(String.raw`"$A" "\\$A" "\$A" '$A' $A`, { A: text });
    expect(words).toEqual([text, `\\${text}`, '$A', '$A', '$A']);
  });
  fc.assert(property);
});
