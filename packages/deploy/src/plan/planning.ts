import type { Names } from '../model/names.ts';
import type { DesiredApp } from './desired.ts';
import type { Observed } from './observe.ts';
import type { Scheduler } from './scheduler.ts';
import type { Step } from './steps.ts';

/** What all parts of one plan share. */
export interface Planning {
  readonly desired: DesiredApp;
  readonly observed: Observed;
  readonly scheduler: Scheduler | undefined;
  readonly watchMs: number;
  readonly names: Names;
}

/** Adds steps around those that change an app's services. */
export type Around = (steps: readonly Step[], planning: Planning) => readonly Step[];
