import type { Text } from './message.ts';

/** How the lower layers report what they are doing. The output layer decides how it is displayed. */
export interface Progress {
  /** Reports a completed action on a node. */
  done(node: string, what: string): void;
  /** Reports a completed action that concerns no single node. */
  note(what: string): void;
  /** Reports complete lines verbatim. */
  print(text: string): void;
  warn(message: Text): void;
  /**
   * Reports what the command is waiting for, until the next report.
   *
   * @param live replaces `what` on a terminal; use it for text that changes too often for a log
   * @param subject tells concurrent waits apart, so that each keeps its lines on a terminal
   */
  waiting(what: string, live?: string, subject?: string): void;
  /** Reports that the wait is over. */
  end(): void;
}
