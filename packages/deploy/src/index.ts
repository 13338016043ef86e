export type { Announcement } from './app/announcement.ts';
export { type AppSummary, readAppSummaries } from './app/app-summary.ts';
export { checkedPlan } from './app/checked-plan.ts';
export { execute } from './app/execute.ts';
export { executeMonitored } from './app/monitored.ts';
export { readOverview } from './app/read-overview.ts';
export type {
  ContainerCreation,
  ContainerHealth,
  ContainerLife,
  Engine,
  EngineNetwork,
  EnginePlatform,
  ExecResult,
  FileForContainer,
  HostIpv6,
  LogOptions,
  StdoutLine,
  StdoutOptions,
} from './engine/engine.ts';
export {
  HEALTH_FILE,
  healthCommand,
  healthOptions,
  healthOverride,
  healthText,
  isOwnCheck,
} from './engine/health-file.ts';
export type { HostFiles } from './engine/host-files.ts';
export type {
  EngineImage,
  ImageContent,
  ImageOrigin,
  ImageStore,
  ListedImage,
  Recipe,
} from './engine/image-store.ts';
export { parsePlatform } from './engine/platform.ts';
export type { AttachedProcess, ExecOptions, Processes } from './engine/processes.ts';
export type { VolumeDefinition, VolumeFiles, VolumeStore } from './engine/volume-store.ts';
export {
  isWrapped,
  MADE_FROM,
  parseWrapLabel,
  runtimeOf,
  type WrapLabel,
  wrapLabels,
} from './engine/wrap-label.ts';
export { OTHERS_SERVE } from './execute/balancer-state.ts';
export {
  type Change,
  isDeployed,
  otherChange,
  type ServiceChange,
  serviceChanges,
} from './execute/change.ts';
export { createOneOff, refreshed } from './execute/containers.ts';
export type { DrainResult } from './execute/drain.ts';
export { sharedAddresses } from './execute/gateway/read.ts';
export type { GatewayRuntime } from './execute/gateway/runtime.ts';
export { holderModel } from './execute/holders.ts';
export { appSidecars } from './execute/networks.ts';
export { runSteps } from './execute/run-steps.ts';
export type { StepContext } from './execute/step-context.ts';
export { announced, call, type Operation, type Step } from './execute/steps.ts';
export {
  type Backup,
  backupsAmong,
  backupsOff,
  deployedBackups,
  followingBackups,
  requireBackedUp,
  runningBackups,
  runningWorkload,
} from './features/backups/deployed.ts';
export { takeBackup } from './features/backups/operations.ts';
export { BackupFailure, listSnapshots, openRepository } from './features/backups/program.ts';
export {
  BACKUP_SECRET,
  backupSpec,
  databaseSource,
  dataVolumes,
  repositorySpec,
  SERVER_HOST,
} from './features/backups/spec.ts';
export { askMonitor, deployedConfig, reportBackups } from './features/monitor/client.ts';
export { withAlerts } from './features/monitor/overview.ts';
export { MONITOR_SECRET, monitorSpec } from './features/monitor/spec.ts';
export {
  PREVIEW_NAME_SYNTAX,
  type PreviewId,
  parsePreviewName,
  previewId,
} from './features/previews/name.ts';
export {
  clusterKind,
  expiredPreviews,
  forgetPreview,
  PREVIEW_LABEL,
  type PreviewRecord,
  readPreviews,
  recordPreview,
  requireKind,
} from './features/previews/records.ts';
export { type BackedUp, findPresence } from './features/recovery/presence.ts';
export { type DataRequest, decideData, withData } from './features/recovery/recovery.ts';
export { requireData } from './features/recovery/require-data.ts';
export { withEqualImage } from './features/releases/equal-images.ts';
export { NextRelease } from './features/releases/record.ts';
export { defaultRelease } from './features/releases/restore.ts';
export { asRelease, type Deployed, fallBack, rollbackTo } from './features/releases/transaction.ts';
export { chooseKept, chooseTargets } from './features/restore/choose.ts';
export { desiredRestore, resumedRestore } from './features/restore/desired.ts';
export { restoreRisks, restoringApp } from './features/restore/plan.ts';
export { rejectDuringRestore, unfinishedRestore } from './features/restore/record.ts';
export { type Build, buildText, isCurrent, isNewer } from './model/build.ts';
export { type BackupEntry, builtInName, isDump } from './model/built-in.ts';
export { composedContainers, parseComposeOrigin } from './model/compose-origin.ts';
export {
  type App,
  type ComposeOrigin,
  type ContainerState,
  containerName,
  type DesiredContainer,
  DNS_PORT,
  displayName,
  type Environment,
  type FoundContainer,
  graceVariables,
  type HostPort,
  isLive,
  isPlaceholder,
  isScalable,
  liveBalancers,
  type Published,
  portsOf,
  type Spec,
  statsAddress,
  stopSeconds,
} from './model/container.ts';
export {
  type Copy,
  type CopyEntry,
  copyVolume,
  type DataPath,
  type FileOwner,
  isCopy,
  isWritableCopy,
  type MountedFiles,
} from './model/copies.ts';
export { DEFAULT_CLUSTER, MAX_NODES, READY_TIMEOUT_SECONDS, WATCH_SECONDS } from './model/defaults.ts';
export { differences } from './model/differences.ts';
export { containerEndpoints, type Endpoint, isNamedWorker, serviceEndpoints } from './model/endpoints.ts';
export type { EngineContainer } from './model/engine-container.ts';
export { CliError, type CliErrorCode, CommandExit, EXIT, Interruption } from './model/errors.ts';
export { type ContainerHook, type ExtraSettings, restartPolicyOf } from './model/extra-settings.ts';
export {
  type FoundGateway,
  findGateways,
  GATEWAY_PROGRAM,
  type GatewayPart,
  type GatewaySite,
  gatewayLabels,
  gatewaysOf,
  gatewayVolume,
} from './model/gateway.ts';
export {
  commandOf,
  ENTRYPOINT_LABEL,
  entrypointOf,
  exposedPorts,
  type ImageConfig,
  type LocalImage,
  originalEntrypoint,
  variablesOf,
} from './model/image-config.ts';
export { isOwnRepository, namesRegistry, repositoryName, withTag } from './model/image-name.ts';
export { keptName, parseKeptName, shortId } from './model/kept-name.ts';
export {
  CLUSTER_LABEL,
  clusterContainers,
  clusterNames,
  containerLabels,
  identityLabels,
  instanceLabels,
  isAuxiliary,
  LOCK_LABEL,
  leavingContainers,
  lockName,
  plainContainers,
  sharedLabels,
  specInLabels,
  TEMPORARY_LABEL,
} from './model/labels.ts';
export {
  CERTIFICATE_STORE,
  GATEWAY_DIRECTORY,
  HOLDER_SOCKETS,
  isAnonymous,
  isBelow,
  isReadOnlyVolume,
  isRuntimeVolume,
  isSystemPath,
  KEY_DIRECTORY,
  KEY_FILE,
  type Mount,
  mountPath,
  SECRETS_DIRECTORY,
  volumeSource,
  volumeTarget,
  writtenSources,
} from './model/mounts.ts';
export {
  asNameHolder,
  type DesiredName,
  NAME_HOLDERS_LABEL,
  type NameHolder,
  nameHolderLabels,
  nameHolderName,
  OTHER_PORTS,
} from './model/name-holders.ts';
export { balancerName, CLUSTER_NAME_SYNTAX, isClusterName, STAND_IN } from './model/names.ts';
export type { NetworkDefinition, ServiceNetwork } from './model/network-settings.ts';
export {
  addressesOverlap,
  bindText,
  boundAddresses,
  DUAL_STACK,
  ipv6NetworkName,
  isLoopback,
  parseAddress,
  parseBind,
  withIpv6Network,
} from './model/networks.ts';
export {
  currentPrefix,
  groupBySlot,
  newestBalancer,
  newestNode,
  regularBalancers,
  serviceNames,
  serviceNodes,
  type TemplateContainer,
} from './model/nodes.ts';
export {
  HOLDER_LABEL,
  ONE_OFF_LABEL,
  oneOffContainers,
  oneOffLabels,
  TERMINAL_LABEL,
} from './model/one-off.ts';
export {
  BACKUP_IMAGE,
  BACKUP_PROGRAM,
  buildOf,
  isInUse,
  ownName,
  shortName,
  TITLE,
} from './model/own-images.ts';
export { hostConfigWith } from './model/peers.ts';
export { pinsOf } from './model/pins.ts';
export {
  addressOf,
  HELD_PORTS_LABEL,
  hostPorts,
  ownsPortHolders,
  PORT_LABEL,
  portHolderName,
  portHolders,
  socketsVolume,
  supportsPortHolders,
} from './model/port-holders.ts';
export { isReleaseName, releaseName, shortImage } from './model/release-name.ts';
export { type Risk, riskyChanges } from './model/risk.ts';
export type { Entry, RunOptions, SecretFile } from './model/run-options.ts';
export { type RunSettings, type Ulimit, withoutRunSettings } from './model/run-settings.ts';
export { safeOrder } from './model/safe-order.ts';
export { hasSchedule, jobVariables, scheduleMounts, scheduleVariables } from './model/schedule.ts';
export { serverName } from './model/server-name.ts';
export {
  BALANCERS_ALIAS,
  SERVICE_NAMES_LABEL,
  SERVICE_NAMES_ON,
  servesNames,
} from './model/service-names.ts';
export {
  checkVariable,
  DEFAULT_SERVICE,
  NO_PORT,
  RESERVED_VARIABLES,
  routesVariable,
  serviceFlag,
  serviceVariable,
} from './model/service-variables.ts';
export type { Batch } from './plan/batches.ts';
export type { DesiredApp, ReleaseRecord, Teardown } from './plan/desired.ts';
export type { Driver, DriverContext, Hosts, MultiHostRules } from './plan/driver.ts';
export type { CheckedPlan } from './plan/planning.ts';
export { replacement } from './plan/replacement.ts';
export { plannedMounts } from './plan/risks/data.ts';
export { downRisks } from './plan/risks/down.ts';
export { portRisks } from './plan/risks/ports.ts';
export { abandonedMounts, dataRisks, nodeRisks, removalText, successorRisks } from './plan/risks/services.ts';
export { isDatabase, readStorage, storageWarnings } from './plan/risks/stateful.ts';
export type { Scheduler } from './plan/scheduler.ts';
export { rejectHandovers, routeHolders } from './plan/succession.ts';
export { appLinesSoFar, newAppLines, nodesWithApp } from './state/app-lines.ts';
export { type BalancerState, readBalancerState } from './state/balancer-state.ts';
export { clientAddressWarnings } from './state/client-addresses.ts';
export { allContainers, type Cluster, readCluster } from './state/cluster.ts';
export { rejectComposeCluster } from './state/compose-guard.ts';
export { createContext, type DeployContext, type RolloutOptions, type Session } from './state/context.ts';
export { exitsText, readAllExits } from './state/exits.ts';
export { gatewayFor, shareablePorts } from './state/gateway/site.ts';
export { buildHistory, type HistoryEvent } from './state/history.ts';
export { byTime, keepLogs, timedLine } from './state/kept-logs.ts';
export { earlierLogs, type LogQuery, type NamedLine, parseSince, tailOf } from './state/log-query.ts';
export {
  absentClusterAdvice,
  findNode,
  findTemplate,
  nodeNamed,
  otherClusters,
  requireBalancer,
  requireCluster,
} from './state/lookup.ts';
export {
  type BalancerView,
  balancerView,
  balancerViews,
  readBalancers,
  readStatus,
  readStatuses,
  type Statuses,
  workerState,
} from './state/node-status.ts';
export { outOfMemoryNotes } from './state/out-of-memory.ts';
export type { HostLine } from './state/overview/hosts.ts';
export type { MachineLine, NodeLine, Overview } from './state/overview/overview.ts';
export { describeProblem, startCommand } from './state/overview/problem.ts';
export { type ServiceLine, serviceLines, tcpPortsOf } from './state/overview/services.ts';
export { markPending, NO_RELEASE, pendingRelease } from './state/pending.ts';
export type { AppRecord, Repository } from './state/releases/app-record.ts';
export type { BuildRecord } from './state/releases/build-record.ts';
export { History, KEPT_RELEASES } from './state/releases/history.ts';
export { type Provenance, type Release, type ReleasedFile, runsRelease } from './state/releases/release.ts';
export { runningImageId } from './state/releases/running-image.ts';
export {
  jobProblems,
  readJob,
  readJobs,
  runJobNow,
  type ScheduledJob,
  setJobPaused,
} from './state/scheduled-jobs.ts';
export {
  collectSecrets,
  type GivenSecrets,
  type SecretTexts,
  secretAccess,
  secretPath,
  versionSecrets,
} from './state/secrets.ts';
export { findRunningTarget, findRunTemplate, findTargets, targetNames } from './state/targets.ts';
export { readerWithUnmanagedNodes, requireAnyNodes, withUnmanagedNodes } from './state/unmanaged.ts';
export { type KeptVolume, keptVolumesText, unusedVolumes } from './state/volumes/unused.ts';
export {
  containersOf,
  isSameService,
  type ServiceKey,
  type Strategy,
  serviceContainers,
  serviceKeys,
  UNRESOLVED,
  type Workload,
} from './state/workload.ts';
export { all, type Clock, poll, systemClock, type Waiting, within } from './support/async.ts';
export { closest, didYouMean } from './support/closest.ts';
export {
  abbreviate,
  commandLine,
  counted,
  INLINE_ITEMS_MAX,
  joinText,
  Message,
  msg,
  renderText,
  suggest,
  type Text,
} from './support/message.ts';
export { ORDERS, type Order } from './support/order.ts';
export type { Progress } from './support/progress.ts';
export { CheckPace } from './verify/readiness/check-pace.ts';
export { logExcerpt } from './verify/readiness/log-excerpt.ts';
export { notReady } from './verify/readiness/not-ready.ts';
export { servingNodes, untilReady } from './verify/readiness/wait.ts';
