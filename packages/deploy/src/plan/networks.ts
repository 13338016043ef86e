/** Plans the networks that an app's services define. */

import { isDeepStrictEqual } from 'node:util';
import type { EngineNetwork } from '../engine/engine.ts';
import { type Change, otherChange } from '../execute/change.ts';
import { removeUnusedNetwork } from '../execute/networks.ts';
import { call, type Step } from '../execute/steps.ts';
import { parseComposeOrigin } from '../model/compose-origin.ts';
import type { Spec } from '../model/container.ts';
import { containerEndpoints, serviceEndpoints } from '../model/endpoints.ts';
import { CliError } from '../model/errors.ts';
import { CLUSTER_LABEL, isLeaving, networkLabels } from '../model/labels.ts';
import { DEFINITION_LABEL, definitionText, type NetworkDefinition } from '../model/network-settings.ts';
import type { Workload } from '../state/workload.ts';
import { abbreviate } from '../support/message.ts';
import type { Planning } from './planning.ts';

type Inputs = Pick<Planning, 'desired' | 'observed' | 'scheduler'>;

interface NetworkPlan {
  /** These precede every other network, to which the engine might give their subnets. */
  readonly subnets: readonly Step[];
  /** These precede every container. */
  readonly first: readonly Step[];
  readonly last: readonly Step[];
  /** The networks in which all addresses change. */
  readonly replaced: readonly string[];
}

/** @throws CliError `NETWORK_IN_USE` */
export function planNetworks(inputs: Inputs): NetworkPlan {
  const { desired, observed } = inputs;
  const wanted = definedNetworks(desired.workloads ?? []);
  const replaced: string[] = [];
  const subnets: Step[] = [];
  const first = [...wanted].flatMap(([name, definition]): Step[] => {
    rejectNamesakes(name, inputs);
    const found = observed.networks.find((each) => each.name === name);
    if (found && fits(found, definition, inputs)) return reconnection(name, definition, false, inputs);
    if (found) replaced.push(name);
    const labels = networkLabels(observed.cluster, definition);
    const creation: Step = {
      changes: [otherChange('create', `the ${definition.isInternal ? 'internal ' : ''}network ${name}`)],
      operations: [call('create network', ({ engine }) => engine.createNetwork(name, labels, definition))],
    };
    const isEarly = !found && definition.pools !== undefined;
    if (isEarly) subnets.push(creation);
    return [
      ...(found ? [vacating(found, inputs)] : []),
      ...(isEarly ? [] : [creation]),
      ...reconnection(name, definition, true, inputs),
    ];
  });
  return { subnets, first, last: desired.whole ? unusedNetworks(inputs).map(networkRemoval) : [], replaced };
}

function networkRemoval(network: EngineNetwork): Step {
  return {
    changes: [otherChange('remove', `the network ${network.name}`)],
    operations: [call('remove network', (context) => removeUnusedNetwork(network, context))],
  };
}

function definedNetworks(services: readonly { readonly spec: Spec }[]): Map<string, NetworkDefinition> {
  const all = services.flatMap(({ spec }) => spec.extras?.networks ?? []);
  return new Map(all.flatMap(({ network, definition }) => (definition ? [[network, definition]] : [])));
}

function membersOf(network: string, { observed }: Inputs) {
  return observed.all.filter(({ networks }) => networks.includes(network));
}

function isLeftByCompose({ labels }: EngineNetwork, cluster: string): boolean {
  return labels[CLUSTER_LABEL] === undefined && labels['com.docker.compose.project'] === cluster;
}

function fits(found: EngineNetwork, wanted: NetworkDefinition, inputs: Inputs): boolean {
  const { labels, name, definition: actual = {} } = found;
  const { cluster } = inputs.observed;
  if (labels[CLUSTER_LABEL] === cluster) return labels[DEFINITION_LABEL] === definitionText(wanted);
  if (isLeftByCompose(found, cluster) && membersOf(name, inputs).length === 0) return false;
  const { driver = inputs.scheduler ? 'overlay' : actual.driver, pools = [], options = {} } = wanted;
  return (
    driver === actual.driver &&
    Boolean(wanted.isInternal) === Boolean(actual.isInternal) &&
    (!wanted.hasIpv6 || actual.hasIpv6 === true) &&
    pools.every(({ subnet }) => actual.pools?.some((each) => each.subnet === subnet)) &&
    Object.entries(options).every(([key, value]) => actual.options?.[key] === value)
  );
}

/** Callers would alternate between Compose's container and Rollcall's. */
function rejectNamesakes(network: string, inputs: Inputs): void {
  const { cluster } = inputs.observed;
  // A rollback restores a state that was accepted before.
  const workloads = inputs.desired.whole === 'deploy' ? inputs.desired.workloads : [];
  for (const { name, state, labels } of membersOf(network, inputs)) {
    const origin = state === 'running' && !(CLUSTER_LABEL in labels) ? parseComposeOrigin(labels) : undefined;
    if (origin?.project !== cluster || !workloads?.some(({ service }) => service === origin.service))
      continue;
    throw new CliError(
      'NETWORK_IN_USE',
      `the container ${name} has the name ${origin.service} in the network ${network}`,
      {
        advice: `Run \`docker compose -p ${cluster} down\` on that engine, which keeps the volumes. Then deploy again.`,
      },
    );
  }
}

/** The engine cannot change a network in place. */
function vacating(network: EngineNetwork, inputs: Inputs): Step {
  const { id, name, labels } = network;
  const { cluster, containers } = inputs.observed;
  const members = membersOf(name, inputs);
  const users = [
    ...members.filter((each) => each.labels[CLUSTER_LABEL] !== cluster),
    // A scheduler cannot disconnect what it runs.
    ...containers.filter(({ spec }) => inputs.scheduler && spec && definedNetworks([{ spec }]).has(name)),
  ].map((each) => each.name);
  if (
    users.length > 0 ||
    !(DEFINITION_LABEL in labels ? labels[CLUSTER_LABEL] === cluster : isLeftByCompose(network, cluster))
  ) {
    const why = users.length > 0 ? `is in use by ${abbreviate(users)}` : 'does not belong to this app';
    throw new CliError('NETWORK_IN_USE', `the network ${name} differs from its definition, and ${why}`, {
      advice: 'Give the network another name in the Compose file, or use it as it is with `external: true`.',
    });
  }
  const why = members.length > 0 ? 'whose settings change; its connections close' : 'which is unused';
  return {
    changes: [otherChange('remove', `the network ${name}, ${why}`)],
    operations: [
      call('remove network', async ({ engine }) => {
        for (const member of members) await engine.disconnect(name, member.id);
        await engine.removeNetwork(id);
      }),
    ],
  };
}

/** Returns the existing containers to a network that this plan or an interrupted one has replaced. */
function reconnection(
  name: string,
  definition: NetworkDefinition,
  isNew: boolean,
  { observed, scheduler }: Inputs,
): Step[] {
  const containers = scheduler
    ? []
    : [...observed.containers, ...observed.leaving.filter(({ state }) => state === 'running')];
  const missing = containers.flatMap(({ id, node, role, spec, networks }) => {
    const endpoint =
      spec &&
      containerEndpoints({ node, role, spec }, observed.cluster).find(({ network }) => network === name);
    if (!endpoint || (!isNew && networks.includes(name))) return [];
    const { ipv4, ipv6, ...dynamic } = endpoint;
    const keepsSubnet = isDeepStrictEqual(definedNetworks([{ spec }]).get(name)?.pools, definition.pools);
    return [{ id, node, endpoint: keepsSubnet ? endpoint : dynamic }];
  });
  if (missing.length === 0) return [];
  return [
    {
      changes: [otherChange('connect', `${abbreviate(missing.map(({ node }) => node))} to ${name}`)],
      operations: missing.map(({ id, endpoint }) =>
        call('connect', ({ engine }) => engine.connect(name, id, endpoint)),
      ),
    },
  ];
}

function unusedNetworks(inputs: Inputs): EngineNetwork[] {
  const { workloads = [], obsolete = [] } = inputs.desired;
  const { cluster, networks, containers } = inputs.observed;
  const kept = containers.filter(
    ({ service }) => ![...workloads, ...obsolete].some((each) => each.service === service),
  );
  const used = [...workloads, ...kept].flatMap(({ spec }) => (spec ? serviceEndpoints(spec, cluster) : []));
  return networks.filter(
    ({ name, labels }) =>
      labels[CLUSTER_LABEL] === cluster &&
      DEFINITION_LABEL in labels &&
      !used.some(({ network }) => network === name) &&
      membersOf(name, inputs).every((each) => each.labels[CLUSTER_LABEL] === cluster && !isLeaving(each)),
  );
}

/** States where the cluster's network gives the changing nodes more access than their own networks. */
export function sharingNotes(
  changing: readonly Workload[],
  { desired, observed: { cluster } }: Inputs,
): Change[] {
  const nodes = (desired.workloads ?? []).filter(({ role }) => role === 'backend');
  const networksOf = ({ spec }: Workload) => serviceEndpoints(spec, cluster).map(({ network }) => network);
  const apart = nodes.filter((one) =>
    nodes.some((other) => !networksOf(one).some((name) => networksOf(other).includes(name))),
  );
  const internal = nodes.filter(({ spec }) =>
    spec.extras?.networks?.every(({ definition }) => definition?.isInternal),
  );
  const note = (services: readonly Workload[], access: string) =>
    services.some((each) => changing.includes(each))
      ? [
          otherChange(
            'share',
            `the balancers' network with ${abbreviate(services.map(({ service }) => service))}, whose nodes can then reach ${access}`,
          ),
        ]
      : [];
  return [...note(apart, 'each other'), ...note(internal, 'the internet')];
}
