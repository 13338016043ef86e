/** Changes to the accounts in a MySQL or MariaDB dump while it is loaded. */

import { randomBytes } from 'node:crypto';
import { rewriteLines } from './dump-lines.ts';

const ACCOUNT = /^(SET NAMES|DROP USER|CREATE USER|CREATE ROLE|GRANT|REVOKE|SET DEFAULT ROLE) /;
const PLUGIN = /^(CREATE USER (.+?) IDENTIFIED) WITH '(\w+)'(?: AS (?:0x\w+|'[^']*'))?/;
const DUMP_END = /^-- Dump completed( on [\d: -]+)?\n$/;

export const quoted = (name: string) => `\`${name.replaceAll('`', '``')}\``;
export const isGrantOnObject = (statement: string) => /^GRANT .+ ON .+\.`.+` TO /.test(statement);

interface Receiver {
  /** Gets each account that now has an unknown password, because the server lacks its plugin. */
  onLostPassword(account: string, plugin: string): void;
  /** Gets the grants on tables and routines instead of the server. A grant outlives its object, and then fails. */
  onGrant(statement: string): void;
}

/** @param plugins the server's authentication plugins */
export function adaptAccounts(
  dump: AsyncIterable<Buffer>,
  plugins: readonly string[],
  receiver: Receiver,
): AsyncGenerator<Buffer> {
  const decoded = (text: string) => Buffer.from(text, 'latin1').toString();
  let isInAccounts = true;
  let isInGrants = false;
  return rewriteLines(dump, (line) => {
    if (isInGrants && isGrantOnObject(line)) {
      for (const grant of byColumn(decoded(line).trim())) receiver.onGrant(grant);
      return '';
    }
    isInGrants = DUMP_END.test(line);
    isInAccounts &&= ACCOUNT.test(line);
    if (!isInAccounts) return line;
    return line.replace(PLUGIN, (all, start: string, account: string, plugin: string) => {
      if (plugins.includes(plugin)) return all;
      receiver.onLostPassword(decoded(account), plugin);
      // The suffix satisfies any password policy.
      return `${start} BY '${randomBytes(14).toString('hex')}Aa1!'`;
    });
  });
}

/** Splits a grant, so that one dropped column does not take the other privileges with it. */
function byColumn(grant: string): string[] {
  const [, privileges = '', rest] = /^GRANT ((?:`[^`]*`|[^`])+?) ON (.+)$/.exec(grant) ?? [];
  if (!privileges.includes('(`')) return [grant];
  return [...privileges.matchAll(/([A-Z]+(?: [A-Z]+)*)(?: \(((?:`[^`]*`|, )+)\))?/g)].flatMap(
    ([, privilege, columns]) =>
      (columns?.match(/(?:`[^`]*`)+/g) ?? ['']).map(
        (column) => `GRANT ${privilege}${column && ` (${column})`} ON ${rest}`,
      ),
  );
}
