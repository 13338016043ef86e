/**
 * A browser reuses a connection for every name in its certificate, and the gateway only sees the first. The status 421 has it
 * open another connection (RFC 9110, 15.5.20).
 */

const HOST = 'req.rollcall_host';
const ENTRY = /^(own|other) (\*|(?:\*\.)?[a-z0-9_][a-z0-9_.-]*)$/gm;

/**
 * The rules that reject the hosts of other apps.
 *
 * @param hosts lines of `own HOST` and `other HOST`, of which the first that matches decides. `*` matches every host.
 */
export function misdirectedRules(hosts: string): string[] {
  const acls: string[] = [];
  const conditions = new Set<string>();
  // Consecutive lines of one kind share an ACL.
  const owned = new Set<string>();
  for (const [, kind, host = ''] of hosts.matchAll(ENTRY)) {
    const name = `rollcall:${kind}-${kind === 'own' ? conditions.size : owned.size}`;
    acls.push(`acl ${name} ${matcherOf(host)}`);
    if (kind === 'own') owned.add(`!${name}`);
    else conditions.add([...owned, name].join(' '));
  }
  const reject =
    'http-request deny status 421 content-type text/plain string "This connection does not serve that host.\\n"';
  return [
    ...acls,
    // The gateway's choice counts even if this list is a moment behind. HTTP/3 does not pass through the gateway.
    `acl rollcall:routed ssl_fc_sni,lower,strcmp(${HOST}) eq 0`,
    `http-request set-var(${HOST}) req.hdr(host),host_only,rtrim(.),lower if { ssl_fc }`,
    ...[...conditions].map(
      (each) => `${reject} if { ssl_fc } !rollcall:routed ${each} || { fc_http_major 3 } ${each}`,
    ),
  ].map((line) => `  ${line}`);
}

function matcherOf(host: string): string {
  if (host === '*') return 'always_true';
  return host.startsWith('*') ? `var(${HOST}) -m end ${host.slice(1)}` : `var(${HOST}) -m str ${host}`;
}
