import { type AppSummary, abbreviate } from '@rollcall/deploy';
import { age, type Paint, table } from './text.ts';

const COLORS = { healthy: 'green', degraded: 'yellow', down: 'red', unknown: 'gray' } as const;

export function appsText(apps: readonly AppSummary[], now: Date, paint: Paint): string {
  const rows = apps.map(({ app, hosts, release, health, memoryBytes, preview }) => [
    app,
    abbreviate(hosts) || '-',
    String(release ?? '-'),
    paint(COLORS[health], health),
    memoryBytes ? `${Math.ceil(memoryBytes / 2 ** 20)} MiB` : '-',
    preview ? `${preview.name}, ${expiryText(preview.expiresAt, now)}` : '',
  ]);
  const hasPreviews = apps.some(({ preview }) => preview);
  return table(['APP', 'HOSTS', 'RELEASE', 'HEALTH', 'MEMORY', ...(hasPreviews ? ['PREVIEW'] : [])], rows);
}

function expiryText(expiresAt: string | null, now: Date): string {
  if (expiresAt === null) return 'never expires';
  const leftMs = Date.parse(expiresAt) - now.getTime();
  return leftMs > 0 ? `expires in ${age(leftMs)}` : 'expired';
}
