import fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatOf, payloadOf, type WebhookFormat } from './formats.ts';

const message = {
  id: '1',
  app: 'my_shop',
  time: '2026-01-01T03:00:00Z',
  status: 'firing',
  kind: 'down',
} as const;
const bodyOf = (format: WebhookFormat, text: string) => payloadOf(format, { ...message, text }).body;

const markup = [
  '@everyone',
  '<!channel>',
  '<@U1>',
  '```',
  '[a](b)',
  'https://a.test',
  '\n',
  '\u202e',
  '😀',
  '語',
];
const texts = fc
  .tuple(
    fc.array(fc.oneof(fc.constantFrom(...markup), fc.string({ unit: 'binary' }))),
    fc.constantFrom(1, 2_000),
  )
  .map(([parts, times]) => parts.join('').repeat(times));

test.each([
  ['https://hooks.slack.com/services/T0/B0/x', 'slack'],
  ['https://hooks.slack.com/triggers/T0/1/x', 'json'],
  ['https://Discord.com/api/webhooks/1/x?thread_id=2', 'discord'],
  ['https://canary.discordapp.com/api/webhooks/1/x', 'discord'],
  ['https://discord.com/api/webhooks/1/x/slack', 'slack'],
  ['https://:token@ntfy.example.com/shop', 'ntfy'],
  ['https://notdiscord.com/ntfy.sh', 'json'],
])('the format of %s is %s', (url, format) => {
  expect(formatOf(url)).toBe(format);
});

test('JSON has every field, and the text as one line', () => {
  expect(JSON.parse(bodyOf('json', '"Grüße" <b>\r\n😀'))).toEqual({
    ...message,
    subject: null,
    text: '"Grüße" <b> 😀',
  });
});

test('any text fits a Slack section, without a mention or a link', () => {
  fc.assert(
    fc.property(texts, (text) => {
      const { text: fallback, blocks } = JSON.parse(bodyOf('slack', text));
      expect(fallback).not.toMatch(/[<>\u202e]|@\w|:\/\/|\]\(/);
      expect(blocks[0].text.type).toBe('plain_text');
      expect(blocks[0].text.text.length).toBeLessThanOrEqual(3_000);
    }),
  );
});

test('any text fits a Discord message, and stays inside its code block', () => {
  fc.assert(
    fc.property(texts, (text) => {
      const { content, allowed_mentions: mentions } = JSON.parse(bodyOf('discord', text));
      expect(content).toMatch(/^🔴 my\\_shop: problem\n```\n[^`\n]*\n```$/);
      expect(content.length).toBeLessThanOrEqual(2_000);
      expect(mentions).toEqual({ parse: [] });
    }),
  );
});

test('any text is valid UTF-8 that ntfy does not turn into an attachment', () => {
  fc.assert(
    fc.property(texts, (text) => {
      const body = bodyOf('ntfy', text);
      expect(Buffer.byteLength(body)).toBeLessThan(4_096);
      expect(Buffer.from(body).toString()).toBe(body);
    }),
  );
});
