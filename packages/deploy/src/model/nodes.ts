import { type FoundContainer, isScalable, type Spec } from './container.ts';
import { balancerName, defaultPrefix, prefixOf, STAND_IN } from './names.ts';

/** A container with a valid spec in its label. */
export type TemplateContainer = FoundContainer & { readonly spec: Spec };

/** Returns the balancers without the stand-in of an interrupted command. It counts as the first one if that is gone. */
export function regularBalancers(containers: readonly FoundContainer[]): FoundContainer[] {
  const first = balancerName(0);
  const balancers = containers.filter(({ role }) => role === 'balancer');
  if (balancers.some(({ node }) => node === first)) return balancers.filter(({ node }) => node !== STAND_IN);
  return balancers.map((each) => (each.node === STAND_IN ? { ...each, node: first } : each));
}

/** Returns the newest balancer, which is the template for new ones. */
export function newestBalancer(containers: readonly FoundContainer[]): TemplateContainer | undefined {
  return newest(regularBalancers(containers));
}

/** Returns the service's newest node, excluding sidecars. It is the template for new nodes. */
export function newestNode(
  containers: readonly FoundContainer[],
  service: string,
): TemplateContainer | undefined {
  return newest(serviceNodes(containers, service));
}

function newest(containers: readonly FoundContainer[]): TemplateContainer | undefined {
  return containers
    .flatMap((each) => (each.spec ? [{ ...each, spec: each.spec }] : []))
    .sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime())[0];
}

/** The nodes of a service, without sidecars. */
export function serviceNodes(containers: readonly FoundContainer[], service: string): FoundContainer[] {
  return containers.filter((each) => isScalable(each) && each.service === service);
}

/** The services that have nodes, without sidecars. */
export function serviceNames(containers: readonly FoundContainer[]): string[] {
  return [...new Set(containers.filter(isScalable).flatMap(({ service }) => service ?? []))].sort();
}

/** The prefix of a service's node names. */
export function currentPrefix(containers: readonly FoundContainer[], service: string): string {
  const model = newestNode(containers, service);
  return model ? prefixOf(model.node) : defaultPrefix(service);
}

/** The nodes in one slot. There are several during an update, or after an interrupted one. */
export interface Slot {
  readonly first: FoundContainer;
  readonly more: readonly FoundContainer[];
}

/** Groups nodes by slot and preserves their order. */
export function groupBySlot(nodes: readonly FoundContainer[]): Slot[] {
  const slots = [...new Set(nodes.map(({ slot }) => slot))];
  return slots.flatMap((slot) => {
    const [first, ...more] = nodes.filter((node) => node.slot === slot);
    return first ? [{ first, more }] : [];
  });
}
