/** Aliases for the exports that have moved to @rollcall/service-settings. */
import { createHash } from 'node:crypto';
import {
  CATALOGUE,
  explainSettings,
  findRoute,
  formatStep,
  isPasswordHash,
  parseSettings,
  type RejectedSetting,
  type RequestUrl,
  splitUser,
} from '@rollcall/service-settings';
import { isTcp } from '../server.ts';

/** @deprecated Use `RequestUrl` of @rollcall/service-settings. */
export type Address = RequestUrl;
/** @deprecated Use `RejectedSetting` of @rollcall/service-settings. */
export type RefusedSetting = RejectedSetting;
/** @deprecated Use `ParsedSettings` of @rollcall/service-settings. */
export type ServiceSettings = ReturnType<typeof readSettings>;

/** @deprecated Use `findRoute` of @rollcall/service-settings. */
export const serviceAt = findRoute;

/** @deprecated Use `CATALOGUE` of @rollcall/service-settings. */
export const SETTINGS = Object.fromEntries(
  CATALOGUE.flatMap(({ name, aliases = [], expected, parse, isRepeatable, appliesToTcp }) => {
    const flags = { ...(isRepeatable && { isList: true }), ...(appliesToTcp && { isForTcp: true }) };
    return [name, ...aliases].map((each) => [each, { allowed: expected, parse, ...flags }] as const);
  }),
);

/** @deprecated Use `parseSettings` of @rollcall/service-settings. */
export function readSettings(text: string, backend: string) {
  const { shown, rejected, isClosed, encoded } = parseSettings(text, isTcp(backend) ? 'tcp' : 'http');
  const entry = encoded.replace(/(^|&)response-header=/g, '$1answer-header=');
  return { shown, refused: rejected, isClosed, entry };
}

/** @deprecated Use `explainSettings` of @rollcall/service-settings. */
export function settingsOnTheWay(settings: readonly string[], address: RequestUrl): string[] {
  return explainSettings(settings, address).map(formatStep);
}

/** @deprecated This hash is fast and its salt is predictable. Use bcrypt. */
export function hashUser(user: string, service: string): string {
  const { name, secret } = splitUser(user) ?? {};
  if (secret === undefined || isPasswordHash(secret)) return user;
  const hash = (text: string) => createHash('sha256').update(text).digest('hex');
  const salt = hash(`${service} ${name}`).slice(0, 16);
  return `${name}:sha256:${salt}:${hash(`${salt}${secret}`)}`;
}
