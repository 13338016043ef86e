import { displayName, type FoundContainer, liveBalancers } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { clusterNames } from '../model/labels.ts';
import { newestNode, serviceNames, type TemplateContainer } from '../model/nodes.ts';
import { serviceFlag } from '../model/service-variables.ts';
import { didYouMean } from '../support/closest.ts';
import { commandLine, msg, suggest, type Text } from '../support/message.ts';
import type { Cluster } from './cluster.ts';
import { rejectComposeCluster } from './compose-guard.ts';

/**
 * Returns the cluster if Rollcall manages any of its containers.
 *
 * @throws CliError `CLUSTER_ABSENT`, `MADE_BY_COMPOSE`
 */
export async function requireCluster(cluster: Cluster): Promise<Cluster> {
  if (cluster.containers.length > 0) return cluster;
  await rejectComposeCluster(cluster);
  throw clusterAbsent(cluster);
}

export function clusterAbsent(cluster: Cluster): CliError {
  const { name, engine } = cluster;
  return new CliError('CLUSTER_ABSENT', `there is no cluster "${name}" on the engine at ${engine.host}`, {
    advice: absentClusterAdvice(cluster),
  });
}

export function absentClusterAdvice(cluster: Cluster): Text[] {
  return [...otherClusters(cluster), msg`Start it with \`${clusterStartCommand(cluster)}\`.`];
}

function clusterStartCommand({ hasAppFile }: Cluster): Text {
  return hasAppFile ? commandLine('deploy') : commandLine('up');
}

export function otherClusters({ name, all }: Cluster): string[] {
  // An interrupted first deploy leaves its lock or its helpers.
  const others = clusterNames(all).filter((each) => each !== name);
  return others.length > 0 ? [`Existing clusters: ${others.join(', ')}. Choose one with --cluster.`] : [];
}

/** Finds a node by its name. An unmanaged node is also found by its container name. */
export function nodeNamed(containers: readonly FoundContainer[], node: string): FoundContainer | undefined {
  return (
    containers.find((each) => each.node === node) ??
    containers.find((each) => each.isByHand && each.name === node)
  );
}

/** Finds a node like `nodeNamed`. @throws CliError `NODE_UNKNOWN` */
export function findNode({ name, containers }: Cluster, node: string): FoundContainer {
  const found = nodeNamed(containers, node);
  if (found) return found;
  const nodes = containers.map(displayName);
  const named = containers.find((each) => each.name === node)?.node ?? node;
  const hint = didYouMean(named, nodes);
  throw new CliError('NODE_UNKNOWN', `the cluster "${name}" has no node "${node}"${hint}`, {
    advice: `Nodes: ${nodes.join(', ')}.`,
  });
}

/**
 * Returns the newest node of a service, which is the template for new ones.
 *
 * @throws CliError `SERVICE_UNKNOWN`
 */
export function findTemplate({ name, containers }: Cluster, service: string): TemplateContainer {
  const model = newestNode(containers, service);
  if (model) return model;
  const services = serviceNames(containers);
  const problem = `the cluster "${name}" has no nodes for the service "${service}"`;
  throw new CliError('SERVICE_UNKNOWN', `${problem}${didYouMean(service, services)}`, {
    advice: [
      ...(services.length > 0 ? [`Services: ${services.join(', ')}. Choose one with --service.`] : []),
      msg`Create the service with ${suggest(`up${serviceFlag(service)}`)}. To change an added container, use ${suggest('add')}.`,
    ],
  });
}

/**
 * Rejects a cluster without a running balancer, because its nodes could never become ready.
 *
 * @throws CliError `NODE_DOWN`
 */
export function requireBalancer(cluster: Cluster): void {
  const { name, containers } = cluster;
  if (liveBalancers(containers).length > 0) return;
  throw new CliError('NODE_DOWN', `the cluster "${name}" has no running balancer`, {
    advice: msg`Start one with \`${clusterStartCommand(cluster)}\`.`,
  });
}
