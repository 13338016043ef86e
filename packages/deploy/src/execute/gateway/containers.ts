/** Runs a gateway and its links as containers on one host. */

import type { EngineContainer } from '../../model/engine-container.ts';
import { CliError } from '../../model/errors.ts';
import { type FoundGateway, findGateways, GATEWAY_PROGRAM, gatewayLabels } from '../../model/gateway.ts';
import { shortId } from '../../model/kept-name.ts';
import { CLUSTER_LABEL, lockName } from '../../model/labels.ts';
import { GATEWAY_DIRECTORY } from '../../model/mounts.ts';
import { ipv6NetworkName, withIpv6Network } from '../../model/networks.ts';
import { portHolders } from '../../model/port-holders.ts';
import type { Cluster } from '../../state/cluster.ts';
import type { DeployContext } from '../../state/context.ts';
import { all, poll } from '../../support/async.ts';
import { ensureHelper, gatewayPart, portHolder, removeHelpers } from '../helpers.ts';
import { createNetwork, ensureIpv6Network, removeUnusedNetwork } from '../networks.ts';
import { type GatewayRuntime, ownRuntime } from './runtime.ts';

const CHECK_EVERY_MS = 200;
/** Linux limits one argument to 128 KiB, so a table travels as a file. */
const NEXT_TABLE = '/next-table';

export function runtimeOf({ engine }: Pick<Cluster, 'engine'>): GatewayRuntime {
  return ownRuntime(engine) ?? containers;
}

const containers: GatewayRuntime = {
  manages: ({ name }) => name.startsWith('rollcall.'),

  async readTable({ servers, links }, { engine }) {
    for (const { id } of [...servers, ...links].filter(({ state }) => state !== 'removing')) {
      const text = await engine.readFile(id, `${GATEWAY_DIRECTORY}/table`);
      if (text !== undefined) return text;
    }
    return '';
  },

  async openLink({ site, links }, app, model, context) {
    const link = links.find((each) => each.app === app);
    await ensureHelper(gatewayPart({ site, app, name: `rollcall.link.${app}` }, model), link, context);
  },

  async openGateway({ site, servers }, model, replaces, context) {
    const part = { site, name: `rollcall.gateway.${site.owner}.${shortId(model.imageId)}` };
    const [newest] = [...servers].sort((a, b) => b.createdAt.getTime() - a.createdAt.getTime());
    const found = replaces ? undefined : newest;
    const old = servers.filter((each) => each !== found);
    let id = found?.id;
    try {
      id = await ensureHelper(gatewayPart(part, model), found, context);
      await untilAccepting(id, context);
    } catch (error) {
      if (id && old.length > 0) await removeHelpers([{ id, labels: gatewayLabels(part) }], context);
      throw error;
    }
    await removeHelpers(old, context);
  },

  async openPort({ site: { owner } }, port, model, context) {
    const { engine } = context;
    const holder = portHolders(owner, context.all).find((each) => each.port === port.port);
    if (holder?.state === 'running') return;
    // A prune removes the networks of stopped holders.
    const spec = withIpv6Network(model.spec, owner);
    const asOwner = { ...context, name: owner };
    if (!(await engine.network(owner))) await createNetwork(asOwner);
    if (spec.networks) await ensureIpv6Network(asOwner);
    await ensureHelper(portHolder(port, { ...model, spec }), holder, asOwner);
  },

  async applyTable(gateway, text, context) {
    const { engine } = context;
    const { servers, links } = await refreshed(gateway, context);
    const [part] = [...servers, ...links];
    if (!part) return;
    if (part.state !== 'running') await engine.start(part.id);
    await engine.putFile(part.id, { path: NEXT_TABLE, content: text, mode: 0o644, owner: 0 });
    const result = await engine.exec(part.id, ['sh', '-c', `exec ${GATEWAY_PROGRAM} apply < ${NEXT_TABLE}`]);
    if (result?.exitCode === 0) return;
    const reason = result ? result.stderr.trim() || `exit code ${result.exitCode}` : 'it is not running';
    throw new CliError('GATEWAY_FAILED', `the gateway did not apply the table of host names: ${reason}`, {
      advice: `See \`docker logs ${part.name}\`, and run this command again.`,
    });
  },

  async closeLink({ links }, app, context) {
    await removeHelpers(
      links.filter((each) => each.app === app),
      context,
    );
  },

  async closeGateway({ servers }, context) {
    await removeHelpers(servers, context);
  },

  async closePorts({ site: { owner } }, ports, context) {
    const { engine } = context;
    const holders = portHolders(owner, context.all).filter((each) =>
      ports.some(({ port }) => port === each.port),
    );
    await removeHelpers(holders, context);
    const isOwners = ({ name, labels }: EngineContainer) =>
      labels[CLUSTER_LABEL] === owner || name === lockName(owner);
    if ((await engine.containers()).some(isOwners)) return;
    const networks = (await engine.networks()).filter(
      ({ name, labels }) => labels[CLUSTER_LABEL] === owner && [owner, ipv6NetworkName(owner)].includes(name),
    );
    await all(networks, (network) => removeUnusedNetwork(network, context));
  },
};

async function refreshed({ site }: FoundGateway, { read }: DeployContext): Promise<FoundGateway> {
  const found = findGateways((await read()).all).find((each) => each.site.owner === site.owner);
  return found ?? { site, servers: [], links: [] };
}

/** @throws CliError `GATEWAY_FAILED` */
async function untilAccepting(id: string, context: DeployContext): Promise<void> {
  const { engine, readyTimeoutMs: timeoutMs } = context;
  const outcome = await poll(context, { everyMs: CHECK_EVERY_MS, timeoutMs }, async () => {
    const result = await engine.exec(id, [GATEWAY_PROGRAM, 'check']);
    return result ? result.exitCode === 0 && 'accepts' : 'exited';
  });
  if (outcome === 'accepts') return;
  const advice = ['Its log ends with:'];
  for await (const line of engine.logs(id, { follow: false, tail: 10 })) advice.push(`  ${line}`);
  throw new CliError('GATEWAY_FAILED', `the gateway ${outcome ?? 'did not become ready'}`, { advice });
}
