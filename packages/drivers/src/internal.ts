/** For Rollcall's own packages. These names may change in any version. */

export { type CustomEngine, withDefaults } from './docker/custom-engine.ts';
export { addressesOf, readServerFacts, type ServerFacts } from './docker/server-facts.ts';
export { LocalCache } from './images/local-cache.ts';
export { installText } from './images/obtain.ts';
export { timeLeft } from './images/time-left.ts';
export { mountedRuntime } from './images/wrap/node-image.ts';
export { openServiceTunnel } from './ports/service-tunnel.ts';
