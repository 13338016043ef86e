/** The hosts' certificates, as `ps` and `up` show them. */

import {
  abbreviate,
  commandLine,
  counted,
  type HostLine,
  joinText,
  msg,
  type Overview,
  type Text,
} from '@rollcall/deploy';
import type { HostStatus } from '@rollcall/haproxy-handler';
import { list, omittedRows, type Paint, ROWS_MAX, table } from './text.ts';

const DAY_MS = 86_400_000;
/** In a balancer's container. */
const LOCAL_ROOT_FILE = '/run/rollcall/local-ca.pem';

export function certificatesTable(hosts: readonly HostLine[], now: Date): Text {
  if (hosts.length === 0) return '';
  const shown = hosts.toSorted((a, b) => urgency(b, now) - urgency(a, now)).slice(0, ROWS_MAX);
  const rows = shown.map(({ host, seenBy }) => {
    const texts = Object.entries(seenBy).map(
      ([balancer, status]) => [balancer, hostText(status, now)] as const,
    );
    return [host, sameOrEach(texts)];
  });
  return joinText([table(['HOST', 'HTTPS'], rows), ...omittedRows(hosts).map((line) => msg`${line}\n`)]);
}

/** Ranks a problem above a pending certificate, and that above a valid one. */
function urgency({ seenBy }: HostLine, now: Date): number {
  const ranks = Object.values(seenBy).map((status) => {
    if (status?.problem !== undefined) return 2;
    if (!status?.certificate) return 1;
    return Date.parse(status.certificate.expiresAt) < now.getTime() ? 2 : 0;
  });
  return Math.max(0, ...ranks);
}

/** Explains how to trust the certificates of the local CA. */
export function trustNote({ hosts }: Pick<Overview, 'hosts'>, paint: Paint): Text {
  const local = hosts.flatMap(({ host, seenBy }) => {
    const [balancer] = Object.entries(seenBy).find(([, status]) => status?.certificate?.isLocal) ?? [];
    return balancer === undefined ? [] : [{ host, balancer }];
  });
  const lines = [...new Set(local.map(({ balancer }) => balancer))].map((balancer) => {
    const names = local.filter((each) => each.balancer === balancer).map(({ host }) => host);
    const save = commandLine(`exec ${balancer} -- cat ${LOCAL_ROOT_FILE} > local-ca.pem`);
    return msg`${abbreviate(names)}: run \`${save}\`, then import that file as a trusted CA in your browser or system`;
  });
  return list('Issued by the local CA, which browsers do not trust yet', lines, paint);
}

/** Returns one text if all balancers agree, and otherwise the text of each. */
function sameOrEach(texts: readonly (readonly [balancer: string, text: string])[]): string {
  const [first, ...others] = new Set(texts.map(([, text]) => text));
  if (others.length === 0) return first ?? '';
  return texts.map(([balancer, text]) => `at ${balancer}: ${text}`).join('; ');
}

function hostText(status: HostStatus | null, now: Date): string {
  if (!status) return 'unknown';
  const { certificate, alternative, problem, nextTryAt } = status;
  const parts = [
    certificate ? `${certificate.issuer}, ${timeLeft(certificate.expiresAt, now)}` : 'no certificate yet',
    ...(alternative
      ? [`${alternative.keyType}: ${alternative.issuer}, ${timeLeft(alternative.expiresAt, now)}`]
      : []),
    ...(problem === undefined ? [] : [problem]),
    ...(nextTryAt === undefined ? [] : [`next attempt ${until(nextTryAt, now)}`]),
  ];
  return parts.join('; ');
}

function timeLeft(expiresAt: string, now: Date): string {
  const days = Math.floor((Date.parse(expiresAt) - now.getTime()) / DAY_MS);
  if (days < 0) return 'expired';
  return days === 0 ? 'less than a day left' : `${counted(days, 'day')} left`;
}

function until(time: string, now: Date): string {
  const minutes = Math.ceil((Date.parse(time) - now.getTime()) / 60_000);
  if (minutes <= 0) return 'now';
  return minutes < 120 ? `in ${minutes} min` : `in ${Math.round(minutes / 60)} h`;
}
