export { execute } from './app/execute.ts';
export {
  type Backup,
  backupsAmong,
  backupsOff,
  deployedBackups,
  followingBackups,
  requireBackedUp,
  runningBackups,
  runningWorkload,
} from './backups/deployed.ts';
export { takeBackup } from './backups/operations.ts';
export { BackupFailure, listSnapshots, openRepository } from './backups/program.ts';
export {
  BACKUP_SECRET,
  backupSpec,
  databaseSource,
  dataVolumes,
  repositorySpec,
  SERVER_HOST,
} from './backups/spec.ts';
export { appLinesSoFar, newAppLines, nodesWithApp } from './cluster/app-lines.ts';
export { type BalancerState, readBalancerState } from './cluster/balancer-state.ts';
export { clientAddressWarnings } from './cluster/client-addresses.ts';
export { allContainers, type Cluster, readCluster } from './cluster/cluster.ts';
export { rejectComposeCluster } from './cluster/compose-guard.ts';
export { exitsText, readAllExits } from './cluster/exits.ts';
export { buildHistory, type HistoryEvent } from './cluster/history.ts';
export { byTime, keepLogs, timedLine } from './cluster/kept-logs.ts';
export { earlierLogs, type LogQuery, type NamedLine, parseSince, tailOf } from './cluster/log-query.ts';
export {
  absentClusterAdvice,
  findNode,
  findTemplate,
  nodeNamed,
  otherClusters,
  requireBalancer,
  requireCluster,
} from './cluster/lookup.ts';
export {
  type BalancerView,
  balancerView,
  balancerViews,
  readBalancers,
  readStatus,
  readStatuses,
  type Statuses,
  workerState,
} from './cluster/node-status.ts';
export { outOfMemoryNotes } from './cluster/out-of-memory.ts';
export { type AppSummary, readAppSummaries } from './cluster/overview/app-summary.ts';
export type { HostLine } from './cluster/overview/hosts.ts';
export type { MachineLine, NodeLine, Overview } from './cluster/overview/overview.ts';
export { describeProblem, startCommand } from './cluster/overview/problem.ts';
export { readOverview } from './cluster/overview/read-overview.ts';
export { type ServiceLine, serviceLines, tcpPortsOf } from './cluster/overview/services.ts';
export { markPending, NO_RELEASE, pendingRelease } from './cluster/pending.ts';
export {
  jobProblems,
  readJob,
  readJobs,
  runJobNow,
  type ScheduledJob,
  setJobPaused,
} from './cluster/scheduled-jobs.ts';
export {
  collectSecrets,
  type GivenSecrets,
  type SecretTexts,
  secretAccess,
  secretPath,
  versionSecrets,
} from './cluster/secrets.ts';
export { findRunningTarget, findRunTemplate, findTargets, targetNames } from './cluster/targets.ts';
export { readerWithUnmanagedNodes, requireAnyNodes, withUnmanagedNodes } from './cluster/unmanaged.ts';
export { createContext, type DeployContext, type RolloutOptions, type Session } from './context.ts';
export type { Driver, DriverContext, Hosts, MultiHostRules } from './driver.ts';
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
export { runSteps } from './execute/execute.ts';
export { holderModel } from './execute/holders.ts';
export { appSidecars } from './execute/networks.ts';
export type { StepContext } from './execute/step-context.ts';
export { sharedAddresses } from './gateway/read.ts';
export type { GatewayRuntime } from './gateway/runtime.ts';
export { gatewayFor, shareablePorts } from './gateway/site.ts';
export { all, type Clock, poll, systemClock, type Waiting, within } from './model/async.ts';
export { type Build, buildText, isCurrent, isNewer } from './model/build.ts';
export { type BackupEntry, builtInName, isDump } from './model/built-in.ts';
export { closest, didYouMean } from './model/closest.ts';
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
} from './model/message.ts';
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
export { ORDERS, type Order } from './model/order.ts';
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
export type { Progress } from './model/progress.ts';
export { isReleaseName, releaseName, shortImage } from './model/release-name.ts';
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
export type { Announcement } from './monitor/announcement.ts';
export { askMonitor, deployedConfig, reportBackups } from './monitor/client.ts';
export { executeMonitored } from './monitor/monitored.ts';
export { withAlerts } from './monitor/overview.ts';
export { MONITOR_SECRET, monitorSpec } from './monitor/spec.ts';
export type { Batch } from './plan/batches.ts';
export { checkedPlan } from './plan/checked-plan.ts';
export type { DesiredApp, ReleaseRecord, Teardown } from './plan/desired.ts';
export type { CheckedPlan } from './plan/planning.ts';
export { replacement } from './plan/replacement.ts';
export type { Scheduler } from './plan/scheduler.ts';
export { announced, call, type Operation, type Step } from './plan/steps.ts';
export { rejectHandovers, routeHolders } from './plan/succession.ts';
export {
  containersOf,
  isSameService,
  type ServiceKey,
  type Strategy,
  serviceContainers,
  serviceKeys,
  UNRESOLVED,
  type Workload,
} from './plan/workload.ts';
export { PREVIEW_NAME_SYNTAX, type PreviewId, parsePreviewName, previewId } from './previews/name.ts';
export {
  clusterKind,
  expiredPreviews,
  forgetPreview,
  PREVIEW_LABEL,
  type PreviewRecord,
  readPreviews,
  recordPreview,
  requireKind,
} from './previews/records.ts';
export { CheckPace } from './readiness/check-pace.ts';
export { logExcerpt } from './readiness/log-excerpt.ts';
export { notReady } from './readiness/not-ready.ts';
export { servingNodes } from './readiness/serving.ts';
export { untilReady } from './readiness/wait.ts';
export { type BackedUp, findPresence } from './recovery/presence.ts';
export { type DataRequest, decideData, withData } from './recovery/recovery.ts';
export { requireData } from './recovery/require-data.ts';
export type { AppRecord, Repository } from './releases/app-record.ts';
export type { BuildRecord } from './releases/build-record.ts';
export { withEqualImage } from './releases/equal-images.ts';
export { History, KEPT_RELEASES } from './releases/history.ts';
export { NextRelease } from './releases/record.ts';
export { type Provenance, type Release, type ReleasedFile, runsRelease } from './releases/release.ts';
export { defaultRelease } from './releases/restore.ts';
export { runningImageId } from './releases/running-image.ts';
export { asRelease, type Deployed, fallBack, rollbackTo } from './releases/transaction.ts';
export { chooseKept, chooseTargets } from './restore/choose.ts';
export { desiredRestore, resumedRestore } from './restore/desired.ts';
export { restoreRisks, restoringApp } from './restore/plan.ts';
export { rejectDuringRestore, unfinishedRestore } from './restore/record.ts';
export { plannedMounts } from './risks/data.ts';
export { downRisks } from './risks/down.ts';
export { portRisks } from './risks/ports.ts';
export { type Risk, riskyChanges } from './risks/risk.ts';
export { abandonedMounts, dataRisks, nodeRisks, removalText, successorRisks } from './risks/services.ts';
export { isDatabase, readStorage, storageWarnings } from './volumes/stateful.ts';
export { type KeptVolume, keptVolumesText, unusedVolumes } from './volumes/unused.ts';
