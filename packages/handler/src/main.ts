/**
 * The handler's entry point. It installs signal listeners before loading the other modules, so that an early
 * stop does not skip the drain.
 */
import { Signals } from './signals.ts';

const signals = new Signals(process);
const { run } = await import('./run.ts');
await run(signals);
