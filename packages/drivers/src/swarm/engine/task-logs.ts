import type { LogQuery, LogSource } from '../../docker/docker-logs.ts';
import type { SwarmApi } from './api.ts';

/** Swarm never ends the log of a task whose host does not respond: https://github.com/docker/cli/issues/4678 */
const SILENCE_MS = 5_000;

/**
 * Reads the log of a task through the manager.
 *
 * @param onSilence called if a log that is not followed ends because of the timeout
 */
export function taskLog(api: SwarmApi, id: string, onSilence: () => void): LogSource {
  return async function* (query: LogQuery, follow: boolean, signal: AbortSignal | undefined) {
    const silence = new AbortController();
    const timeout = follow ? undefined : setTimeout(() => silence.abort(), SILENCE_MS);
    try {
      const either = AbortSignal.any([silence.signal, ...(signal ? [signal] : [])]);
      for await (const chunk of await api.taskLogs(id, { ...query, follow }, either)) {
        timeout?.refresh();
        yield chunk;
      }
    } catch (error) {
      if (!silence.signal.aborted) throw error;
      onSilence();
    } finally {
      clearTimeout(timeout);
    }
  };
}
