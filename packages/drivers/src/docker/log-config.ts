import type { Environment } from '@rollcall/deploy';

/** The Engine API's log configuration of a container. */
export interface LogConfig {
  readonly Type: string;
  readonly Config?: Environment | null | undefined;
  /** Podman reports its cap here, such as `10MB`; `0B` or `-1B` without one. */
  readonly Size?: string | undefined;
}

/** At most 30 MB for each container. */
const DEFAULT_CAP = { 'max-size': '10m', 'max-file': '3' };

/**
 * The log configuration of a new container. Only `json-file` grows without limit, and most other drivers reject its options.
 *
 * @param engineDefaults what the engine gives a container that specifies nothing
 * @param options the user's `--log-opt`
 * @param driver the user's driver, to which the options of the engine's default driver do not apply
 */
export function logConfig(
  engineDefaults: LogConfig,
  options: Environment = {},
  driver = engineDefaults.Type,
) {
  const defaults = driver === engineDefaults.Type ? engineDefaults : { Type: driver };
  const Config = { ...defaults.Config, ...options };
  const isCapped = 'max-size' in Config || Number.parseFloat(defaults.Size ?? '') > 0;
  const needsCap = defaults.Type === 'json-file' && !isCapped;
  return { Type: defaults.Type, Config: needsCap ? { ...DEFAULT_CAP, ...Config } : Config };
}
