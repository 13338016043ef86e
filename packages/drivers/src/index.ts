export { canRun, parseArchitecture } from './compose/architecture.ts';
export { baseImages, ownBaseImages, requireBaseImages, type ServiceBuild } from './compose/base-images.ts';
export { CONDITIONS, parseProject } from './compose/definition.ts';
export { planComposed, untilReported } from './compose/deploy.ts';
export { driftWarnings, requireStableNetworks } from './compose/drift.ts';
export { withLinkedBuilds } from './compose/linked-builds.ts';
export { requireLocalImages } from './compose/local-images.ts';
export { Compose } from './compose/program.ts';
export { chooseServices, isRunning, withSharedBalancers } from './compose/services.ts';
export { requireOneCommand } from './docker/app-command.ts';
export { servesDns } from './docker/balancer-ports.ts';
export { connect, connectTo } from './docker/connect.ts';
export { certificatesVolume } from './docker/create-options.ts';
export { DockerDriver } from './docker/driver.ts';
export { hasRuntime } from './docker/image-runtime.ts';
export { readArchivedImages, writeArchive } from './images/archive.ts';
export { foreignArchitecture, loadArchive } from './images/load.ts';
export { notUpgraded } from './images/not-upgraded.ts';
export { DEFERRED_IMAGE, type ImageHost, obtainImage, otherEngine } from './images/obtain.ts';
export { tryPull } from './images/pull.ts';
export { dependentContainers, ownNames } from './images/removable.ts';
export { isLocalName, requireImage, requireNodeImage } from './images/require-image.ts';
export { cleanUpImages } from './images/retention/clean-up.ts';
export {
  type OtherBuild,
  otherBuilds,
  otherBuildsText,
  upgradeWarnings,
  warnIfUpgradeDue,
} from './images/running-builds.ts';
export { asBuildCache, withSavedImage } from './images/ship/saved-image.ts';
export { shipImage } from './images/ship/ship.ts';
export { wantedBuild } from './images/wanted-build.ts';
export {
  MADE_FROM,
  mayHaveForeignRuntime,
  nodeImage,
  RUNTIME_IMAGE,
  wrap,
} from './images/wrap/node-image.ts';
export type { AppPort } from './images/wrap/wrap-recipe.ts';
export { thisProcess } from './lock/holder.ts';
export { ClusterLock, WHOLE_SERVER } from './lock/lock.ts';
export { type DriverKeys, driverKeys, multiHostRules, openDriver } from './open-driver.ts';
export { requireAddresses } from './ports/address.ts';
export {
  choosePorts,
  DEFAULT_PORTS,
  firstBalancerPorts,
  HTTPS_PORTS,
  type PortOptions,
  requireDnsPort,
} from './ports/balancer-ports.ts';
export { dashboardPort } from './ports/dashboard-port.ts';
export { openDashboardTunnel } from './ports/dashboard-tunnel.ts';
export { usableBind } from './ports/dual-stack.ts';
export { balancerPortUser, portUser } from './ports/port-user.ts';
export type { SwarmSettings } from './swarm/model.ts';
export { fitsInSecrets } from './swarm/mounted-files.ts';
export { VERSION } from './version.ts';
