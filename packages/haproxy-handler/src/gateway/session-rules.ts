const CONNECTION_RULE = /^\s*tcp-request\s+connection\s+((?:\\.|'[^']*'|"[^"]*"|[^#])*)/;
/** These concern the connection's own socket, which the gateway has already dealt with. */
const STAYS = /^(?:expect-|set-dst-port .* so_id )/;
const ACCEPTED = 'sess.rollcall_accepted';

/**
 * Turns a section's `tcp-request connection` rules into session rules. They would run before the PROXY header is read, so a
 * rule that rejects some addresses would admit every client of the gateway.
 */
export function withSessionRules(section: string): string {
  let mayBeAccepted = false;
  const lines = section.split('\n').map((line) => {
    const rule = CONNECTION_RULE.exec(line)?.[1]?.trim();
    if (rule === undefined || STAYS.test(rule)) return line;
    // `accept` must only skip the other connection rules, not the section's own session rules.
    const action = rule.replace(/^accept\b/, `set-var(${ACCEPTED}) bool(true)`);
    const converted = mayBeAccepted ? unlessAccepted(action) : action;
    mayBeAccepted ||= action !== rule;
    return `  tcp-request session ${converted}`;
  });
  return lines.join('\n');
}

function unlessAccepted(rule: string): string {
  const accepted = `{ var(${ACCEPTED}) -m found }`;
  if (/\sunless\s/.test(rule)) return `${rule} || ${accepted}`;
  if (/\sif\s/.test(rule)) return rule.replace(/\s(?:if|or|\|\|)(?=\s)/gi, `$& !${accepted}`);
  return `${rule} unless ${accepted}`;
}
