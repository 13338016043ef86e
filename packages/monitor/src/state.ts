/** What a monitor keeps in its volume. Times are in ms since the epoch. */
import * as v from 'valibot';
import { expectedSchema, problemSchema } from './protocol.ts';

const incident = v.object({
  ...problemSchema.entries,
  key: v.string(),
  resolution: v.string(),
  /** It is over after this many good checks in a row. */
  recovery: v.number(),
});

const message = v.object({
  id: v.string(),
  app: v.string(),
  time: v.string(),
  status: v.picklist(['firing', 'resolved', 'succeeded', 'failed']),
  kind: v.string(),
  subject: v.optional(v.string()),
  text: v.string(),
});

export const stateSchema = v.object({
  expected: expectedSchema,
  quietUntil: v.number(),
  incidents: v.array(incident),
  /** The IDs of the containers that have responded on a port. */
  servers: v.array(v.string()),
  /** The IDs of those that have run for longer, or more often, than a script is expected to. */
  lasting: v.array(v.string()),
  backups: v.array(v.object({ service: v.string(), succeededAt: v.number() })),
  /** Oldest first. */
  outbox: v.array(message),
  /** The announcements of open problems that the webhook has rejected. */
  rejected: v.array(message),
  /** A digest of the URL that the messages are for. */
  webhook: v.optional(v.string()),
  webhookFailure: v.optional(problemSchema),
});

export type Incident = v.InferOutput<typeof incident>;
export type State = v.InferOutput<typeof stateSchema>;

export const NEW_STATE: State = {
  expected: { services: [], balancers: [] },
  quietUntil: 0,
  incidents: [],
  servers: [],
  lasting: [],
  backups: [],
  outbox: [],
  rejected: [],
};

/** Keeps the latest time of each service. */
export function withBackups(
  known: State['backups'],
  times: readonly (readonly [service: string, succeededAt: number | undefined])[],
): State['backups'] {
  const latest = new Map(known.map(({ service, succeededAt }) => [service, succeededAt]));
  for (const [service, at = 0] of times) if (at > (latest.get(service) ?? 0)) latest.set(service, at);
  return [...latest].map(([service, succeededAt]) => ({ service, succeededAt }));
}

/** Holds the current state. */
export interface Store {
  readonly state: State;
  /** Changes the state at once. Resolves when the attempt to store it is over, and never rejects. */
  update(changes: Partial<State>): Promise<void>;
}
