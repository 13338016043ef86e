/** Derives a JSON Schema for editors from the schemas that validate `x-rollcall`. */

import * as v from 'valibot';
import { clusterExtension, EXTENSION, serviceExtension } from './extension.ts';
import { boolean, type Mapping } from './values.ts';

const COMPOSE_SCHEMA =
  'https://raw.githubusercontent.com/compose-spec/compose-go/main/schema/compose-spec.json';

/** The properties in which Valibot's schemas contain others. */
interface Nested extends v.GenericSchema {
  readonly pipe?: readonly v.GenericSchema[];
  readonly wrapped?: v.GenericSchema;
  readonly entries?: Readonly<Record<string, v.GenericSchema>>;
  readonly value?: v.GenericSchema;
  getter?(input: unknown): v.GenericSchema;
}

export function appFileSchema(): Mapping {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A Compose file with x-rollcall',
    allOf: [{ $ref: COMPOSE_SCHEMA }],
    properties: {
      [EXTENSION]: keysOf(clusterExtension),
      services: { additionalProperties: { properties: { [EXTENSION]: keysOf(serviceExtension) } } },
    },
  };
}

/** It restricts only the keys, because any value may be a variable. */
function keysOf(schema: Nested): Mapping {
  const { pipe, wrapped, entries, value, type } = schema;
  const inner = wrapped ?? schema.getter?.({});
  if (inner) return keysOf(inner);
  if (pipe) return Object.assign({}, ...pipe.map(keysOf));
  if (type === 'record' && value) return { additionalProperties: described(value) };
  if (!entries) return {};
  const properties = Object.entries(entries).map(([key, each]) => [key, described(each)]);
  return { properties: Object.fromEntries(properties), additionalProperties: false };
}

/** The message for an invalid value specifies the valid ones. */
function described(schema: Nested): Mapping {
  const rule = /must be (.+)/.exec(v.safeParse(schema, Symbol()).issues?.[0].message ?? '')?.[1];
  return {
    ...(rule && { description: `Expects ${rule}.` }),
    ...(schema.wrapped === boolean && { examples: [true, false] }),
    ...keysOf(schema),
  };
}
