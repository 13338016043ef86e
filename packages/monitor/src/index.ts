export {
  MONITOR_CONFIG_FILE,
  MONITOR_DIRECTORY,
  type MonitorConfig,
  parseConfig,
  webhookOf,
} from './config.ts';
export {
  type Expected,
  MONITOR_PROGRAM,
  type MonitorRequest,
  type MonitorResponse,
  type MonitorStatus,
  monitorResponse,
  monitorStatus,
} from './protocol.ts';
export { role as default } from './role.ts';
export type { Message } from './webhook/message.ts';
export {
  type Delivery,
  formatOf,
  post,
  WEBHOOK_FORMATS,
  type Webhook,
  type WebhookFormat,
} from './webhook/webhook.ts';
