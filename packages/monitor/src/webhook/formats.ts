/** Turns a message into the request that each kind of webhook expects. */
import type { Message } from './message.ts';

export const WEBHOOK_FORMATS = ['json', 'slack', 'discord', 'ntfy'] as const;
export type WebhookFormat = (typeof WEBHOOK_FORMATS)[number];

export interface Payload {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** Added to the URL, unless it already has these parameters. */
  readonly query?: Readonly<Record<string, string>>;
}

/**
 * In UTF-16 code units. Discord accepts 2,000 characters and a Slack section 3,000. ntfy turns more than 4,096 bytes into
 * an attachment.
 */
const MAX_TEXT = 1_300;
const ZERO_WIDTH_SPACE = '\u200b';
const DISCORD_SUPPRESS_EMBEDS = 4;

const STATUSES = {
  firing: { word: 'problem', emoji: '🔴', isUrgent: true },
  resolved: { word: 'resolved', emoji: '🟢', isUrgent: false },
  succeeded: { word: 'done', emoji: '✅', isUrgent: false },
  failed: { word: 'failed', emoji: '❌', isUrgent: true },
} as const;

/** Recognizes the hosted services, and ntfy servers with the customary host name. */
export function formatOf(url: string): WebhookFormat {
  const { hostname, pathname } = new URL(url);
  // Slack's workflow triggers, on the same host, take flat JSON.
  if (/^hooks\.slack(-gov)?\.com$/.test(hostname))
    return pathname.startsWith('/services/') ? 'slack' : 'json';
  if (/(^|\.)discord(app)?\.com$/.test(hostname)) return pathname.endsWith('/slack') ? 'slack' : 'discord';
  return /^ntfy(\.|$)/.test(hostname) ? 'ntfy' : 'json';
}

export function payloadOf(format: WebhookFormat, message: Message): Payload {
  const { id, app, time, status, kind, subject = null } = message;
  const { word, emoji, isUrgent } = STATUSES[status];
  const title = `${emoji} ${app}: ${word}`;
  const text = printable(message.text);
  switch (format) {
    case 'json':
      return json({ id, app, time, status, kind, subject, text: shortened(text) });
    // https://docs.slack.dev/reference/block-kit/composition-objects/text-object
    case 'slack': {
      const whole = `${title}\n${shortened(inert(text))}`;
      return json({
        // Push notifications and Slack-compatible servers show this instead of the blocks.
        text: whole.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
        blocks: [{ type: 'section', text: { type: 'plain_text', text: whole, emoji: false } }],
        mrkdwn: false,
        unfurl_links: false,
        unfurl_media: false,
      });
    }
    // https://discord.com/developers/docs/resources/webhook#execute-webhook
    case 'discord': {
      const block = ['```', shortened(text).replaceAll('`', "'"), '```'];
      const content = [title.replaceAll('_', '\\_'), ...block].join('\n');
      return {
        ...json({ content, allowed_mentions: { parse: [] }, flags: DISCORD_SUPPRESS_EMBEDS }),
        // Without this, Discord also reports success for a message that it does not save.
        query: { wait: 'true' },
      };
    }
    // https://docs.ntfy.sh/publish/. Unlike headers, parameters can have any character.
    case 'ntfy':
      return {
        headers: { 'content-type': 'text/plain; charset=utf-8' },
        body: shortened(inert(text)),
        query: { title, priority: isUrgent ? 'high' : 'default' },
      };
  }
}

function json(value: object): Payload {
  return { headers: { 'content-type': 'application/json' }, body: JSON.stringify(value) };
}

/** Returns one line, without control characters or changes of the writing direction. */
function printable(text: string): string {
  return text.replace(/[^ -~\u00a0-\u2027\u202f-\u2065\u206a-\uffff]+/g, ' ').trim();
}

/** Chat clients find mentions and links even in plain text. */
function inert(text: string): string {
  return text.replace(/[@<]|:(?=\/\/)|\](?=\()/g, `$&${ZERO_WIDTH_SPACE}`);
}

function shortened(text: string): string {
  if (text.length <= MAX_TEXT) return text;
  return `${text.slice(0, MAX_TEXT - 1).replace(/[\ud800-\udbff]$/, '')}…`;
}
