/** A service's networks as its spec stores them. The spec includes their definitions, so a rollback can create them. */
import * as v from 'valibot';

const text = v.exactOptional(v.string());
const texts = v.exactOptional(v.array(v.string()));
const textsByName = v.exactOptional(v.record(v.string(), v.string()));
const flag = v.exactOptional(v.boolean());

const definition = v.object({
  /** By default, that of the cluster's network. */
  driver: text,
  options: textsByName,
  labels: textsByName,
  isInternal: flag,
  hasIpv6: flag,
  lacksIpv4: flag,
  ipamDriver: text,
  ipamOptions: textsByName,
  /** Dynamic addresses come from `range`. */
  pools: v.exactOptional(
    v.array(v.object({ subnet: text, range: text, gateway: text, reserved: textsByName })),
  ),
});

export const serviceNetwork = v.object({
  /** Its name on the engine. */
  network: v.string(),
  /** Absent for an external network and for the cluster's. */
  definition: v.exactOptional(definition),
  aliases: texts,
  ipv4: text,
  ipv6: text,
  linkLocal: texts,
  mac: text,
  options: textsByName,
  gatewayPriority: v.exactOptional(v.number()),
});

export type NetworkDefinition = v.InferOutput<typeof definition>;
export type ServiceNetwork = v.InferOutput<typeof serviceNetwork>;

/** The label of a network that a service defines. */
export const DEFINITION_LABEL = 'rollcall.network';

/** The value of that label. Parsing puts the keys in a fixed order. */
export function definitionText(network: NetworkDefinition): string {
  return JSON.stringify(v.parse(definition, network));
}
