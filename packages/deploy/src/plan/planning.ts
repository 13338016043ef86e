import type { Change } from '../execute/change.ts';
import type { StepContext } from '../execute/step-context.ts';
import type { Step } from '../execute/steps.ts';
import type { Names } from '../model/names.ts';
import type { SecretTexts } from '../state/secrets.ts';
import type { DesiredApp } from './desired.ts';
import type { Observed } from './observed.ts';
import type { Scheduler } from './scheduler.ts';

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

export interface Plan {
  readonly steps: readonly Step[];
  /** What the steps change, in their order. It is empty if the cluster is as desired. */
  readonly changes: readonly Change[];
}

/** A plan that the engine can run, with what its execution needs. */
export interface CheckedPlan extends Plan {
  readonly desired: DesiredApp;
  readonly secrets: SecretTexts;
  readonly beforeRemoval?: StepContext['beforeRemoval'];
}
