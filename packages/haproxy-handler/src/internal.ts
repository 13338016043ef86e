/** For Rollcall's own packages. These names may change in any version. */

export { STATS_PORT } from './ports.ts';
export {
  APP_FILE,
  type AppDescription,
  type AppEvent,
  fileName,
  floorTo,
  HISTORY_PATH,
  HOUR_MS,
  MINUTE_MS,
  STATS_DIRECTORY,
} from './stats/format.ts';
export type { AppHistory, Series } from './stats/history.ts';
export { notable } from './stats/total.ts';
