import type { Engine } from './engine.ts';

/** The numeric ID of the user that a container runs as, whether or not it runs now. */
export async function resolveUserId(engine: Engine, id: string): Promise<number> {
  const [user = ''] = (await engine.userOf(id)).split(':');
  if (user === '') return 0;
  if (/^\d+$/.test(user)) return Number(user);
  const passwords = (await engine.readFile(id, '/etc/passwd')) ?? '';
  const entry = passwords.split('\n').find((line) => line.startsWith(`${user}:`));
  // The engine does not start a container whose user it cannot find.
  return Number(entry?.split(':')[2] ?? 0);
}
