/** Keeps an app out of rotation that opens its port at once, and responds with 502 or 503 while it boots. */

export interface BootCheck {
  /** In ms since the epoch. After a later restart, one page that fails must not keep the others from being served. */
  readonly until: number;
  readonly host: string;
  readonly path: string;
}

export const BOOT_CHECK = 'X_ROLLCALL_BOOT_CHECK';
export const BOOT_STATUSES: readonly number[] = [502, 503];

export function formatBootCheck({ until, host, path }: BootCheck): string {
  return `${Math.ceil(until)} ${host} ${path.replace(/[^!-~]+/g, encodeURIComponent)}`;
}

export function parseBootCheck(text: string): BootCheck | undefined {
  const [, until, host, path] = /^(\d{1,15}) ([!-~]+) (\/[!-~]*)$/.exec(text) ?? [];
  return host && path ? { until: Number(until), host, path } : undefined;
}
