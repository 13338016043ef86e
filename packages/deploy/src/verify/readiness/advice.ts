import type { Environment, Spec } from '../../model/container.ts';

/** Advice for a failing health check, by the reason that the node reports. */
const BY_REASON: readonly (readonly [reason: RegExp, advice: string])[] = [
  [
    /(answered|responded with) (400|403|421)\b/,
    "The app may reject the check's host, as Django and Rails do. Set one that it allows: " +
      '-e ROLLCALL_CHECK_HOST=shop.example.com.',
  ],
  [
    /(answered|responded with) (401|403|404|405)\b/,
    'The check needs a path that responds with 2xx or 3xx without a login: -e ROLLCALL_CHECK=/health, or ' +
      '-e ROLLCALL_CHECK=tcp to check only the port.',
  ],
  [/unlike the old release/, 'If that response is intended, add --watch 0.'],
  [/ECONNREFUSED/, 'If the app listens on another port, set it: -e ROLLCALL_PORT=8000.'],
];

const READY_SECONDS_MAX = 3600;

/**
 * Advice for nodes that were not ready in time.
 *
 * @param reasons why each is not ready
 * @param env an example that is already set here becomes a placeholder
 */
export function notReadyAdvice(
  reasons: readonly string[],
  readyTimeoutMs: number,
  env: Environment = {},
): string[] {
  const specific = BY_REASON.filter(([pattern]) => reasons.some((reason) => pattern.test(reason))).map(
    ([, advice]) =>
      advice.replace(/(ROLLCALL_\w+)=([\w/.]*\w)/g, (example, name: string, value) =>
        env[name] === value ? `${name}=${/HOST|PORT/.exec(name) ?? 'PATH'}` : example,
      ),
  );
  if (readyTimeoutMs >= READY_SECONDS_MAX * 1000) return specific;
  const longer = Math.min(READY_SECONDS_MAX, Math.max(300, (5 * readyTimeoutMs) / 1000));
  return [
    ...specific,
    `If the app needs more time to start, such as for a migration, raise the timeout: --ready-limit ${longer}.`,
  ];
}

/** Advice for new nodes that are ready, but fail requests. */
export function badResponsesAdvice(spec: Partial<Pick<Spec, 'isFromFile' | 'env'>> | undefined): string {
  const check = spec?.env?.['ROLLCALL_CHECK'];
  const remedy = check?.startsWith('/')
    ? `make ${check} fail until it is ready`
    : 'set ROLLCALL_CHECK to a path that shows when it is ready';
  const advice = `If the app only fails while it starts, ${remedy}. To deploy it regardless of its responses, add --watch 0.`;
  return spec?.isFromFile ? asFileKeys(advice) : advice;
}

const FILE_KEYS: Readonly<Record<string, string>> = {
  ROLLCALL_CHECK: 'x-rollcall.check',
  ROLLCALL_PORT: 'x-rollcall.port',
};

/** Rewrites the options and variables in advice as the keys of an app file. */
export function asFileKeys(advice: string): string {
  return advice
    .replace(/--ready-limit (\d+)/, '$&, or x-rollcall.ready-timeout: $1s')
    .replace(/-e (ROLLCALL_\w+)=/g, (_, name: string) => `${FILE_KEYS[name] ?? `environment.${name}`}: `)
    .replace(/ROLLCALL_\w+/g, (name) => FILE_KEYS[name] ?? name);
}
