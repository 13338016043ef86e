import type { Route } from '@rollcall/membership';
import { CATALOGUE, type Setting, type SettingName } from './catalogue.ts';
import { hasParentSegment, isDisguised, servicesNextToGuards } from './guarded-paths.ts';
import { splitLines } from './lines.ts';
import { findSetting } from './names.ts';
import { redirectTarget, type SettingValues, upstreamRequest } from './rewrites.ts';
import { findRoute, type RequestUrl, type RoutedService } from './routing.ts';

/** A service as a balancer's status describes it. */
export interface ExplainedService extends RoutedService {
  /** As in `ParsedSettings.shown`. */
  readonly settings?: readonly string[];
  readonly isClosed?: boolean;
  readonly inMaintenance?: boolean;
}

/** One thing that a balancer does to a request. */
export interface Step {
  readonly text: string;
  /** The status of the balancer's response if this step stops the request. */
  readonly status?: number;
}

export interface Explanation {
  readonly service: string;
  readonly route: Route;
  /** In the order in which they apply. */
  readonly steps: readonly Step[];
}

/** Explains what a balancer does with a request. Returns undefined if no route matches. */
export function explainRequest(
  services: readonly ExplainedService[],
  url: RequestUrl,
): Explanation | undefined {
  const found = findRoute(services, url);
  const target = services.find(({ service }) => service === found?.service);
  if (!found || !target) return undefined;
  const guards = services.map((each) => ({ ...each, isGuarded: hasGuard(each) }));
  const isAmbiguous = servicesNextToGuards(guards).has(found.service) && isDisguised(guards, url);
  const checks: readonly (Step | false | undefined)[] = [
    target.inMaintenance && { text: 'the service is in maintenance mode', status: 503 },
    isAmbiguous && { text: 'the app could resolve this path to a guarded route', status: 400 },
    target.isClosed && { text: 'every client is rejected until the invalid guard is corrected', status: 403 },
  ];
  const steps = [...checks.filter((step) => !!step), ...explainSettings(target.settings ?? [], url)];
  return { ...found, steps };
}

/** Whether a service has a guard that other spellings of its paths must not bypass. */
export function hasGuard({
  settings = [],
  isClosed,
}: Pick<ExplainedService, 'settings' | 'isClosed'>): boolean {
  return (
    isClosed === true || splitLines(settings.join('\n')).some(({ name }) => findSetting(name)?.setting.guard)
  );
}

/** @param shown as in `ParsedSettings.shown` */
export function explainSettings(shown: readonly string[], url: RequestUrl): Step[] {
  const lines = splitLines(shown.join('\n'));
  const written = (setting: Setting) =>
    lines.filter(({ name }) => findSetting(name)?.setting === setting).map(({ value = '' }) => value);
  const values = new Map<SettingName, string[]>(
    CATALOGUE.map((setting) => [setting.name, written(setting).flatMap((text) => setting.parse(text) ?? [])]),
  );
  return CATALOGUE.flatMap((setting): Step[] => {
    if (setting.name === 'redirect-host') return redirectSteps(values, url);
    if (setting.name === 'path-prefix') return prefixSteps(values, url);
    const texts = new Set(written(setting).flatMap((text) => setting.explain?.(text) ?? []));
    return [...texts].map((text) => ({ text, ...(setting.status && { status: setting.status }) }));
  });
}

/** Formats a step for display. */
export function formatStep({ text, status }: Step): string {
  return status === undefined ? text : `${text}: ${status}`;
}

/** One redirect serves both `redirect-host` and `redirect-slash`. */
function redirectSteps(values: SettingValues, url: RequestUrl): Step[] {
  const target = redirectTarget(values, url);
  return target === undefined ? [] : [{ text: `the request is redirected to ${target}`, status: 308 }];
}

function prefixSteps(values: SettingValues, url: RequestUrl): Step[] {
  const { path } = upstreamRequest(values, url);
  if (path === url.pathname) return [];
  if (hasParentSegment(url.pathname)) return [{ text: 'a ".." could leave the path prefix', status: 400 }];
  return [{ text: `the path becomes ${path}` }];
}
