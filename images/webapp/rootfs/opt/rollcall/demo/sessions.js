import { randomUUID } from 'node:crypto';

const COOKIE = 'NODESESSID';

/** Sessions are kept in memory. Beyond this number, the least recently used one is evicted. */
const MAX_SESSIONS = 10_000;

/** The view count for each session ID, least recently used first. */
const views = new Map();

/** Counts a view for the request's session, and starts a new session if it has no known one. */
export function countView(request, response) {
  const known = idFrom(request.headers.cookie);
  const id = views.has(known) ? known : randomUUID();
  const count = (views.get(id) ?? 0) + 1;
  views.delete(id);
  views.set(id, count);
  if (views.size > MAX_SESSIONS) views.delete(views.keys().next().value);
  if (id !== known) response.setHeader('set-cookie', `${COOKIE}=${id}; Path=/; HttpOnly; SameSite=Lax`);
  return { id, sessionViews: count };
}

function idFrom(cookies = '') {
  const pairs = cookies.split(';').map((pair) => pair.trim().split('='));
  return pairs.find(([name]) => name === COOKIE)?.[1];
}
