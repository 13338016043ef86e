export { type AgentSettings, agentConfig, DEFAULT_GOSSIP_PORT } from './agent-config.ts';
export { agentName, withoutInstance } from './agent-name.ts';
export { Cluster, type ClusterOptions } from './cluster.ts';
export {
  type Attention,
  type Claim,
  claimsOf,
  type Occasion,
  Room,
  type RoomOptions,
  roomOf,
} from './deprecated.ts';
export { type Endpoint, formatEndpoint, parseEndpoint } from './endpoint.ts';
export { isMembershipError, MembershipError, type MembershipErrorCode } from './errors.ts';
export { generateGossipKey, parseGossipKey } from './gossip-key.ts';
export {
  type Blockage,
  HEARTBEAT_INTERVAL_MS,
  type OwnHeartbeats,
  subscribeToHeartbeats,
} from './heartbeat.ts';
export { hostOf, isPublicHost } from './host.ts';
export { checkIdentity, type Identity, type IdentityCheck, IdentityServer } from './identity.ts';
export type { Log } from './log.ts';
export { type Change, diffViews } from './member-diff.ts';
export { isNodeName } from './node-name.ts';
export { OneAtATime } from './one-at-a-time.ts';
export { identityPortFor, rpcPortFor } from './ports.ts';
export {
  type AnswerHandler,
  type Answers,
  type AskOptions,
  defineQuery,
  drainQuery,
  idleQuery,
  type Queries,
  type Query,
  type QueryContext,
} from './query.ts';
export type { IsReachable } from './reachable.ts';
export {
  DEFAULT_ROUTE,
  INTERNAL_ROUTE,
  type PortRoute,
  parseRoute,
  parseRoutes,
  portRouteOf,
  type Route,
  routesProblem,
  type ServiceRoute,
  tcpPortOf,
} from './route.ts';
export { parseSeed, type Seed } from './seeds.ts';
export { type LogLevel, type RpcOptions, SerfClient } from './serf-client.ts';
export {
  APP_PROTOCOLS,
  type AppProtocol,
  BACKEND,
  type BackendState,
  type BackendTags,
  type Check,
  detailsOf,
  encodeTags,
  isBackend,
  isRole,
  type PlainTags,
  parseTags,
  routesOf,
  type Tags,
} from './tags.ts';
export { endAfter } from './time-limit.ts';
export { isLiveBalancer, type Member, type MemberStatus, type View } from './view.ts';
export type { MemberRecord, QueryBody, QueryEventRecord, QueryRecord } from './wire.ts';
