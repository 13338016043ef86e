/** The keys of a service that `init` reads. */
import * as v from 'valibot';
import { portEntry } from './port-mapping.ts';

const buildOptions = v.object({
  context: v.optional(v.string(), '.'),
  dockerfile: v.optional(v.string(), 'Dockerfile'),
  dockerfile_inline: v.optional(v.string()),
  target: v.optional(v.string()),
});
export type Build = v.InferOutput<typeof buildOptions>;

/** A key with a value that Compose rejects reads as absent. Compose reports it at the deploy. */
function lenient<Schema extends v.GenericSchema>(schema: Schema) {
  return v.fallback(v.optional(schema), undefined);
}

const service = v.looseObject({
  image: lenient(v.string()),
  build: lenient(
    v.union([
      v.pipe(
        v.string(),
        v.transform((context) => v.parse(buildOptions, { context })),
      ),
      buildOptions,
    ]),
  ),
  ports: lenient(v.array(portEntry)),
  expose: lenient(v.array(portEntry)),
  depends_on: lenient(v.record(v.string(), v.object({ condition: v.optional(v.string()) }))),
  profiles: lenient(v.array(v.string())),
  'x-rollcall': lenient(v.looseObject({ route: lenient(v.string()) })),
});
export type ComposeService = v.InferOutput<typeof service>;

export function parseService(definition: object): ComposeService {
  return v.parse(service, definition);
}

const composeFile = v.looseObject({ services: v.record(v.string(), v.nullable(service, {})) });
type ComposeContent = v.InferOutput<typeof composeFile>;

/** @returns undefined if the data has no map of services */
export function parseComposeContent(data: unknown): ComposeContent | undefined {
  const parsed = v.safeParse(composeFile, data);
  return parsed.success ? parsed.output : undefined;
}
