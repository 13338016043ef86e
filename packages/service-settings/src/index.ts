export { CATALOGUE, CLUSTER_MEMBERS, type Setting, type SettingName } from './catalogue.ts';
export {
  type ExplainedService,
  type Explanation,
  explainRequest,
  explainSettings,
  formatStep,
  hasGuard,
  type Step,
} from './explain.ts';
export { firstSegment, foldPath, type GuardedService, servicesNextToGuards } from './guarded-paths.ts';
export { type SettingLine, splitLines } from './lines.ts';
export { findSetting } from './names.ts';
export { forOlderBalancers } from './older-balancers.ts';
export {
  type ParsedSettings,
  parseSettings,
  type RejectedSetting,
  restrictsAccess,
} from './parse-settings.ts';
export { expandPasswordFiles, isPasswordFile } from './password-files.ts';
export { upstreamRequest } from './rewrites.ts';
export { findRoute, type RequestUrl, type RoutedService, splitRoute } from './routing.ts';
export { CLOUDFLARE, CLOUDFLARE_NETWORKS, expandNetworks, parseProxies } from './values/cloudflare.ts';
export { hexPrefixes, parseNetworks } from './values/networks.ts';
export { isPasswordHash, splitUser } from './values/users.ts';
