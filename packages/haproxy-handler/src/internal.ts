/** For Rollcall's own packages. These names may change in any version. */

export {
  APP_FILE,
  type AppDescription,
  type AppEvent,
  fileName,
  HISTORY_PATH,
  STATS_DIRECTORY,
} from './stats/format.ts';
export type { AppHistory, Series } from './stats/history.ts';
export { notable } from './stats/total.ts';
