import * as v from 'valibot';
import { WEBHOOK_FORMATS } from './webhook/formats.ts';
import type { Webhook } from './webhook/webhook.ts';

/** A secret, because the URLs are credentials. */
export const MONITOR_CONFIG_FILE = '/run/secrets/rollcall-monitor';
/** The volume that outlives the monitor's containers. */
export const MONITOR_DIRECTORY = '/var/lib/rollcall-monitor';

const url = v.pipe(v.string(), v.url());

const configSchema = v.object({
  app: v.string(),
  webhook: v.optional(v.object({ url, format: v.picklist(WEBHOOK_FORMATS) })),
  heartbeat: v.optional(url),
  /** PEM certificates that both URLs may use in addition to the public CAs. */
  ca: v.optional(v.string()),
  /** Whether it reports the host's memory and CPU. */
  resources: v.optional(v.boolean()),
  /** The time between two checks. Most other times are multiples of it. */
  intervalMs: v.optional(v.pipe(v.number(), v.integer(), v.minValue(100), v.maxValue(60_000)), 10_000),
});

export type MonitorConfig = v.InferInput<typeof configSchema>;
export type Config = v.InferOutput<typeof configSchema>;

/** @throws Error that names the invalid key, but never its value */
export function parseConfig(text: string): Config {
  const parsed = v.safeParse(v.pipe(v.string(), v.trim(), v.parseJson(), configSchema), text);
  if (parsed.success) return parsed.output;
  const key = v.getDotPath(parsed.issues[0]);
  throw new Error(`${MONITOR_CONFIG_FILE} ${key ? `has no valid "${key}"` : 'is not a JSON object'}`);
}

export function webhookOf({ webhook, ca }: MonitorConfig): Webhook | undefined {
  return webhook && { ...webhook, ca };
}
