import { steadyNow } from './steady-now.ts';

/** Each handler receives the signal's arrival time as a `steadyNow` timestamp. */
export type SignalHandlers = Readonly<Partial<Record<Signal, (receivedAt: number) => void>>>;

const SIGNALS = ['SIGTERM', 'SIGUSR1', 'SIGUSR2', 'SIGHUP'] as const;
type Signal = (typeof SIGNALS)[number];

/** Dispatches a process's signals. Signals without a handler are queued in order until one is set. */
export class Signals {
  readonly #early: { readonly signal: Signal; readonly receivedAt: number }[] = [];
  #handlers: SignalHandlers = {};

  constructor(process: Pick<NodeJS.EventEmitter, 'on'>) {
    for (const signal of SIGNALS) process.on(signal, () => this.#receive(signal, steadyNow()));
  }

  /** Replaces all handlers. */
  handle(handlers: SignalHandlers): void {
    this.#handlers = handlers;
    for (const { signal, receivedAt } of this.#early.splice(0)) this.#receive(signal, receivedAt);
  }

  #receive(signal: Signal, receivedAt: number): void {
    const handler = this.#handlers[signal];
    if (handler) handler(receivedAt);
    else this.#early.push({ signal, receivedAt });
  }
}
