/** The hosts' certificates, as `ps` and `up` show them. */

import type { HostStatus } from '@rollcall/haproxy-handler';
import type { HostLine } from '../cluster/overview/hosts.ts';
import type { Overview } from '../cluster/overview/overview.ts';
import { counted } from '../model/counted.ts';
import { list, type Paint, table } from './text.ts';

const DAY_MS = 86_400_000;
/** In a balancer's container. */
const LOCAL_ROOT_FILE = '/run/rollcall/local-ca.pem';

export function certificatesTable(hosts: readonly HostLine[], now: Date): string {
  if (hosts.length === 0) return '';
  return table(
    ['HOST', 'HTTPS'],
    hosts.map(({ host, seenBy }) => {
      const texts = Object.entries(seenBy).map(
        ([balancer, status]) => [balancer, hostText(status, now)] as const,
      );
      return [host, sameOrEach(texts)];
    }),
  );
}

/** Explains how to trust the certificates of the local CA. */
export function trustNote({ hosts }: Pick<Overview, 'hosts'>, paint: Paint): string {
  const lines = hosts.flatMap(({ host, seenBy }) => {
    const [balancer] = Object.entries(seenBy).find(([, status]) => status?.certificate?.isLocal) ?? [];
    if (balancer === undefined) return [];
    const save = `rollcall exec ${balancer} -- cat ${LOCAL_ROOT_FILE} > local-ca.pem`;
    return [`${host}: \`${save}\`, then import that file as a trusted CA in your browser or system`];
  });
  return list('Issued by the local CA, which browsers do not trust yet', lines, paint);
}

/** Returns one text if all balancers agree, and otherwise the text of each. */
export function sameOrEach(texts: readonly (readonly [balancer: string, text: string])[]): string {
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
