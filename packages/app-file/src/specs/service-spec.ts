/** Completes the spec of a service with what depends on its image and on its running nodes. */

import { resolve } from 'node:path';
import {
  CliError,
  type Environment,
  exposedPorts,
  type ImageConfig,
  NO_PORT,
  OTHER_PORTS,
  type Spec,
  TITLE,
  variablesOf,
} from '@rollcall/deploy';
import { hasRuntime } from '@rollcall/drivers';
import { isPasswordFile, splitLines } from '@rollcall/service-settings';
import type { AppService } from '../file/app.ts';
import { EXTENSION } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import type { PreparedImage } from '../images/images.ts';
import { withSettings } from '../settings/service-settings.ts';
import { MAX_OTHER_PORTS, otherPorts } from './name-ports.ts';

const SETTINGS = 'ROLLCALL_SET';
const PORT = 'ROLLCALL_PORT';
/** Rollcall's images have no EXPOSE, because a derived image could not remove it. */
export const OWN_PORTS: Readonly<Record<string, number>> = {
  'rollcall/webapp': 3000,
  'rollcall/static': 8080,
};

export interface SpecInputs {
  readonly image: PreparedImage;
  /** The spec of the service's newest node. */
  readonly before: Spec | undefined;
  /** Maps the names of its secrets and configs to version IDs. */
  readonly secrets: Environment;
  /** Relative paths in settings are relative to this. */
  readonly directory: string;
}

export function completeSpec(
  service: AppService,
  inputs: SpecInputs,
): { spec: Spec; problems: Problem[]; warning?: string } {
  const { image, secrets } = inputs;
  const problems: Problem[] = [];
  const reject = (keys: readonly string[], reason: string) =>
    problems.push({ path: ['services', service.service, ...keys], reason });
  const spec = { ...service.spec, image: image.name, ...(Object.keys(secrets).length > 0 && { secrets }) };
  if (service.role === 'plain') {
    if (image.config?.Labels?.['rollcall.inputs'] && hasRuntime(image.config) && !spec.command) {
      reject(
        ['image'],
        `contains the Rollcall runtime: add ${EXTENSION}, or remove the service if it is a balancer`,
      );
    }
    return { spec, problems };
  }
  let { env } = spec;
  try {
    env = settingsVariables(service, inputs);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    reject([EXTENSION, 'set'], `is not valid: ${error.message.replace('--set ', '')}`);
  }
  const port = env[PORT] ?? (image.config && imagePort(image.config));
  if (port === undefined && image.config) {
    const exposed = exposedPorts(image.config);
    const why = exposed.length === 0 ? 'exposes no port' : `exposes several ports: ${exposed.join(', ')}`;
    reject([EXTENSION, 'port'], `is missing, and the image ${why}. Set the app's port, or none for a worker`);
  }
  if (port === undefined) return { spec: { ...spec, env }, problems };
  // Port 80 leads to the main port unless the file declares it. Many images only inherit it.
  const ofImage = exposedPorts(image.config ?? {}).filter((each) => each !== 80);
  const declared = [...(service.declaredPorts ?? []), ...ofImage.map(String)];
  const { ports, isTruncated } = otherPorts(port === NO_PORT ? [] : declared, port);
  const warning = `${service.service} declares more than ${MAX_OTHER_PORTS} other ports, so other services can only call it at ${[port, ...ports].join(', ')}.`;
  env = { ...env, [PORT]: port, ...(ports.length > 0 && { [OTHER_PORTS]: ports.join() }) };
  return { spec: { ...spec, env }, problems, ...(isTruncated && { warning }) };
}

function imagePort(config: ImageConfig): string | undefined {
  const exposed = exposedPorts(config);
  const [only, other] = exposed.length > 0 ? exposed : [OWN_PORTS[config.Labels?.[TITLE] ?? '']];
  return variablesOf(config)[PORT] || (other === undefined ? only?.toString() : undefined);
}

/** The file's settings are applied to those in `environment`, or else to the image's. */
function settingsVariables(
  { spec, settings }: AppService,
  { image, before, directory }: SpecInputs,
): Environment {
  if (settings.length === 0) return spec.env;
  const lines = splitLines(settings.join('\n')).map(({ name, value, text }) =>
    isPasswordFile(name) && value ? `${name}=${resolve(directory, value)}` : text,
  );
  return withSettings(spec, lines, variablesOf(image.config ?? {}), before?.env[SETTINGS]);
}
