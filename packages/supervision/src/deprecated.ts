/** Deprecated aliases for names from earlier releases. */
import type { Backoff } from './service.ts';
import { type MonitorLog, ServiceMonitor } from './service-monitor.ts';

/** @deprecated Use `Backoff`. */
export type Hold = Backoff;
/** @deprecated Use `ServiceMonitor`. */
export const RestartKeeper = ServiceMonitor;
/** @deprecated Use `ServiceMonitor`. */
export type RestartKeeper = ServiceMonitor;
/** @deprecated Use `MonitorLog`. */
export type KeeperLog = MonitorLog;
