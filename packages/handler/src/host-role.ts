import { closeSync, existsSync, writeSync } from 'node:fs';
import { agentName, Cluster, IdentityServer, identityPortFor } from '@rollcall/membership';
import { ServiceMonitor, type Supervisor } from '@rollcall/supervision';
import { CONTROL_PORT, listenForControl } from './control.ts';
import { EventLog, eventLogPath } from './event-log.ts';
import { Host } from './host.ts';
import { createLog } from './log.ts';
import { MemoryMonitor } from './memory-monitor.ts';
import type { NodeFile } from './node-file.ts';
import { memoryCounters } from './out-of-memory.ts';
import { EVENT_LOG, HEALTHY_FILE, STATUS_FILE, STOPPING_MARK } from './paths.ts';
import { reportQuery } from './report.ts';
import { followsEvents, type Role } from './role.ts';
import { gossipKey, type Settings } from './settings.ts';
import type { Signals } from './signals.ts';
import { readBefore, StatusFile } from './status-file.ts';
import { usageQuery } from './usage.ts';

const S6_READINESS_FD = 3;

/** The image's role, the container's configuration, and the identity of this node instance. */
export interface Prepared {
  readonly role: Role;
  readonly config: Settings;
  readonly node: NodeFile;
}

/** Hosts the role until the process is asked to stop. */
export async function hostRole(
  { role, config, node }: Prepared,
  services: Supervisor,
  signals: Signals,
): Promise<void> {
  const { name, boot, address, rpcAuthKey, rpcPort } = node;
  const log = createLog(name, config.logLevel);
  process.on('uncaughtException', (error) => {
    log.fatal({ err: error }, 'internal error: the handler is exiting and s6 will restart it');
    process.exit(1);
  });

  const before = readBefore(STATUS_FILE, log);
  const cluster = Cluster.open({
    node: name,
    agentName: agentName(name, boot),
    rpc: { host: '127.0.0.1', port: rpcPort, authKey: rpcAuthKey },
    seeds: config.join,
    gossipPort: config.gossipPort,
    followsEvents: followsEvents(role),
    gossipKey: gossipKey(config.gossipKey),
    log,
  });
  const identityServer = await IdentityServer.listen({ name, boot }, identityPortFor(config.gossipPort));
  identityServer.disclose = (details, address) => cluster.disclose(details, address);
  identityServer.onFarewell = (farewell, from) => cluster.takeFarewell(farewell, from);
  identityServer.onQuery = (query, from) => cluster.takeQuery(query, from);
  const host = new Host(role, {
    identity: { name, boot, ...(address !== undefined && { address }) },
    identityServer,
    agentPorts: [
      config.gossipPort,
      rpcPort,
      identityServer.port,
      ...(config.controlKey ? [CONTROL_PORT] : []),
    ],
    log,
    cluster,
    services,
    serviceMonitor: new ServiceMonitor(services, log),
    memoryMonitor: new MemoryMonitor(memoryCounters(), log, before?.outOfMemory),
    eventLog: new EventLog(eventLogPath(), (err) => log.error({ err }, `${EVENT_LOG} cannot be written`)),
    statusFile: new StatusFile({ status: STATUS_FILE, healthy: HEALTHY_FILE }, (err) =>
      log.error({ err }, `${STATUS_FILE} cannot be written`),
    ),
    drainSeconds: config.drainSeconds,
    isContainerStopping: () => existsSync(STOPPING_MARK),
    config,
    ...(before && { before }),
  });

  await host.start();
  cluster.queries.answer(reportQuery, () => host.report());
  cluster.queries.answer(usageQuery, async () => host.usage());
  signals.handle({
    SIGTERM: (receivedAt) => void host.stop(receivedAt).then(() => process.exit(0)),
    SIGUSR1: () => void host.drain(),
    SIGUSR2: () => void host.undrain(),
    SIGHUP: () => host.refresh(),
  });
  if (config.controlKey) {
    await listenForControl(name, config.controlKey).catch((err) =>
      log.error({ err }, `cannot open the control port ${CONTROL_PORT}`),
    );
  }
  log.info({ role: role.name, boot }, 'started');
  writeSync(S6_READINESS_FD, '\n');
  closeSync(S6_READINESS_FD);
}
