/** Deprecated names that role packages written for earlier releases still use. */
import type { Room } from '@rollcall/membership';

/** The deprecated members of `Context`. */
export interface FormerContext {
  /** @deprecated Use `cluster`. */
  readonly room: Room;
}

/** The deprecated members of `RunningRole`. */
export interface FormerHooks {
  /** @deprecated Use `refresh`. */
  lookAgain?(): void;
}

/** Calls the role's `refresh` hook, falling back to its deprecated name. */
export function refreshRole(running: FormerHooks & { refresh?(): void }): void {
  if (running.refresh) running.refresh();
  else running.lookAgain?.();
}
