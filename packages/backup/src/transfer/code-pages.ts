/** Recognizes UTF-8 that was decoded with a code page of Windows, by reversing that step. */

import { isUtf8 } from 'node:buffer';

/** The characters of the bytes from 0x80, for the console's code pages that `TextDecoder` lacks. */
const TABLES: Readonly<Record<number, string>> = {
  437: 'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00A0',
  720: '\u0080\u0081éâ\u0084à\u0086çêëèïî\u008D\u008E\u008F\u0090\u0651\u0652ô¤ـûùءآأؤ£إئابةتثجحخدذرزسشص«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ضطظعغفµقكلمنهوىي≡\u064B\u064C\u064D\u064E\u064F\u0650≈°∙·√ⁿ²■\u00A0',
  737: 'ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩαβγδεζηθικλμνξοπρσςτυφχψ░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ωάέήϊίόύϋώΆΈΉΊΌΎΏ±≥≤ΪΫ÷≈°∙·√ⁿ²■\u00A0',
  775: 'ĆüéāäģåćłēŖŗīŹÄÅÉæÆōöĢ¢ŚśÖÜø£Ø×¤ĀĪóŻżź”¦©®¬½¼Ł«»░▒▓│┤ĄČĘĖ╣║╗╝ĮŠ┐└┴┬├─┼ŲŪ╚╔╩╦╠═╬Žąčęėįšųūž┘┌█▄▌▐▀ÓßŌŃõÕµńĶķĻļņĒŅ’\u00AD±“¾¶§÷„°∙·¹³²■\u00A0',
  850: 'ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00AD±‗¾¶§÷¸°¨·¹³²■\u00A0',
  852: 'ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐└┴┬├─┼Ăă╚╔╩╦╠═╬¤đĐĎËďŇÍÎě┘┌█▄ŢŮ▀ÓßÔŃńňŠšŔÚŕŰýÝţ´\u00AD˝˛ˇ˘§÷¸°¨˙űŘř■\u00A0',
  855: 'ђЂѓЃёЁєЄѕЅіІїЇјЈљЉњЊћЋќЌўЎџЏюЮъЪаАбБцЦдДеЕфФгГ«»░▒▓│┤хХиИ╣║╗╝йЙ┐└┴┬├─┼кК╚╔╩╦╠═╬¤лЛмМнНоОп┘┌█▄Пя▀ЯрРсСтТуУжЖвВьЬ№\u00ADыЫзЗшШэЭщЩчЧ§■\u00A0',
  857: 'ÇüéâäàåçêëèïîıÄÅÉæÆôöòûùİÖÜø£ØŞşáíóúñÑĞğ¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ºªÊËÈ\uFFFDÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµ\uFFFD×ÚÛÙìÿ¯´\u00AD±\uFFFD¾¶§÷¸°¨·¹³²■\u00A0',
  862: 'אבגדהוזחטיךכלםמןנסעףפץצקרשת¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■\u00A0',
};
const LABELS: Readonly<Record<number, string>> = {
  866: 'ibm866',
  932: 'shift_jis',
  936: 'gbk',
};
const DOUBLE_BYTE = [932, 936];

export const CONSOLE_PAGES = [437, 850, 852, 866, 720, 737, 775, 855, 857, 862, ...DOUBLE_BYTE];
/** The PowerShell ISE and editors use these. */
export const ANSI_PAGES = [1252, 1250, 1251, 1253, 1254, 1256, 1258, 874];

const EAST_ASIAN = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]{2,}/gu;
const ALPHABETS = ['Greek', 'Arabic', 'Hebrew', 'Thai', 'Devanagari'];
/** Correct text can be valid UTF-8 by chance, as the Czech "ěž" is one Arabic letter. Then it is rarely one of these. */
const LIKELY = [
  /^[\xA0-\u017F\u1EA0-\u1EF9\u2010-\u2027€™\p{Emoji_Presentation}]+$/u,
  /^[Ѐ-џ]{3}/,
  ...ALPHABETS.map((script) => new RegExp(`^\\p{sc=${script}}{3}`, 'u')),
  new RegExp(`^${EAST_ASIAN.source}`, 'u'),
];
const BOX_DRAWING = /[\u2500-\u259F]/;

const encoders = new Map<number, (text: string) => Buffer>();

export interface Misreading {
  readonly page: number;
  /** An example. */
  readonly found: string;
  readonly meant: string;
}

/** @param runs sequences of characters outside ASCII, all from one text */
export function findMisreading(runs: readonly string[], pages: readonly number[]): Misreading | undefined {
  for (const page of runs.length > 0 ? pages : []) {
    const bytesOf = encoders.get(page) ?? encoderOf(page);
    encoders.set(page, bytesOf);
    const reversed = runs.map((found) => ({ found, bytes: bytesOf(found) }));
    const example = DOUBLE_BYTE.includes(page) ? lossyExample(reversed) : exactExample(reversed);
    if (example) return { page, found: example.found, meant: example.bytes.toString() };
  }
  return undefined;
}

type Reversed = { readonly found: string; readonly bytes: Buffer };

/** A database may contain garbled text of its own, but a wrong code page leaves no correct text. */
function exactExample(runs: readonly Reversed[]): Reversed | undefined {
  if (!runs.every(({ bytes }) => isUtf8(bytes))) return undefined;
  return runs.find(
    ({ found, bytes }) => BOX_DRAWING.test(found) || LIKELY.some((each) => each.test(bytes.toString())),
  );
}

/** A double-byte code page has no character for some pairs of bytes, so only most of the text comes back. */
function lossyExample(runs: readonly Reversed[]): Reversed | undefined {
  const all = runs.map(({ bytes }) => bytes.toString()).join(' ');
  const recovered = all.match(EAST_ASIAN)?.join('').length ?? 0;
  const lost = all.split('\uFFFD').length - 1;
  if (recovered < 3 || recovered * 2 < lost) return undefined;
  return runs.find(({ bytes }) => bytes.toString().match(EAST_ASIAN));
}

/** A character that the code page lacks becomes 0xFF, which UTF-8 never has. */
function encoderOf(page: number): (text: string) => Buffer {
  const high = Array.from({ length: 128 }, (_, at) => 128 + at);
  const sequences = high.map((byte) => [byte]);
  if (DOUBLE_BYTE.includes(page))
    for (const lead of high) for (let trail = 0x40; trail < 0xff; trail += 1) sequences.push([lead, trail]);
  const characters = TABLES[page] ?? decodeEach(sequences, LABELS[page] ?? `windows-${page}`);
  const bytes = new Map(sequences.map((sequence, at) => [characters[at], sequence]));
  bytes.delete('\uFFFD');
  return (text) => Buffer.from([...text].flatMap((character) => bytes.get(character) ?? 0xff));
}

function decodeEach(sequences: readonly number[][], label: string): string[] {
  const lines = Buffer.from(sequences.flatMap((sequence) => [...sequence, 0x0a]));
  // Without `stream`, some versions of Node.js decode windows-1252 as Latin-1.
  return new TextDecoder(label).decode(lines, { stream: true }).split('\n');
}
