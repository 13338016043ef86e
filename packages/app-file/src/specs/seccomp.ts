/** The engine takes the content of a seccomp profile, and a Compose file has its path. */
import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { decodeText } from '@rollcall/templating/files';
import type { App, AppService } from '../file/app.ts';
import type { Problem } from '../file/problems.ts';
import type { Project } from '../file/project.ts';

/** The profile becomes part of a label. Docker's default one has 13 KB. */
const PROFILE_BYTES_MAX = 128 * 1024;

export async function withSeccompProfiles(
  app: App,
  project: Project,
): Promise<{ app: App; problems: Problem[] }> {
  const problems: Problem[] = [];
  const reading = app.services.map(async (service): Promise<AppService> => {
    const { spec } = service;
    if (!spec.extras?.securityOptions) return service;
    const options = spec.extras.securityOptions.map(async (option) => {
      const [, file] = /^seccomp[=:](?!unconfined$|builtin$)(.+)/.exec(option) ?? [];
      if (file === undefined) return option;
      const profile = await readProfile(resolve(project.directory, file)).catch(() => undefined);
      const reason = `needs ${file}, which must be a readable JSON file of at most 128 KiB`;
      if (!profile) problems.push({ path: ['services', service.service, 'security_opt'], reason });
      return `seccomp=${profile}`;
    });
    return {
      ...service,
      spec: { ...spec, extras: { ...spec.extras, securityOptions: await Promise.all(options) } },
    };
  });
  const services = await Promise.all(reading);
  return { app: { ...app, services }, problems };
}

async function readProfile(path: string): Promise<string | undefined> {
  const found = await stat(path);
  if (!found.isFile() || found.size > PROFILE_BYTES_MAX) return undefined;
  const text = decodeText(await readFile(path), path);
  JSON.parse(text);
  // Printing the parsed value would round the 64-bit arguments of system calls.
  return text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, '$1');
}
