/** Keeps the credentials of backups and notifications out of an app's containers. */

import { posix } from 'node:path';
import { type Deployed, type Progress, secretPath, serviceContainers } from '@rollcall/deploy';
import type { AppService } from '../file/app.ts';
import { readWritten } from '../file/env-files.ts';
import { parseWritten } from '../file/yaml.ts';
import { type Finding, findCredentials, judgeCredentials, type Recipient } from './credentials.ts';
import type { LoadedApp } from './read-app.ts';

/** Reports each finding only in the deploy that first has it. */
export async function withholdCredentials(
  loaded: LoadedApp,
  deployed: Deployed,
  progress: Pick<Progress, 'print' | 'warn'>,
): Promise<LoadedApp> {
  const { app, project } = loaded;
  const credentials = findCredentials(
    project.files.map(({ text }) => parseWritten(text)),
    app.cluster,
  );
  if (credentials.variables.size + credentials.values.size === 0) return loaded;
  const { environments } = await readWritten(project);
  const { credentials: recorded = {} } = deployed.history.app;
  const findings = app.services.flatMap((each) =>
    judgeCredentials(
      { ...recipient(each, loaded, deployed), named: environments.get(each.service) },
      credentials,
      recorded,
    ),
  );
  report(
    findings.filter(({ key, outcome }) => recorded[key] !== outcome),
    progress,
  );
  const services = app.services.map((each) => {
    const withheld = findings.filter(
      ({ service, outcome }) => service === each.service && outcome === 'withheld',
    );
    const kept = Object.entries(each.spec.env).filter(
      ([name]) => !withheld.some((finding) => finding.name === name),
    );
    return { ...each, spec: { ...each.spec, env: Object.fromEntries(kept) } };
  });
  return {
    ...loaded,
    app: { ...app, services },
    ...(findings.length > 0 && {
      credentials: Object.fromEntries(findings.map(({ key, outcome }) => [key, outcome])),
    }),
  };
}

function recipient(
  { service, spec, files: sources }: AppService,
  { contents, configs }: LoadedApp,
  { cluster, history }: Deployed,
): Omit<Recipient, 'named'> {
  const before = [...serviceContainers(cluster), ...(history.current?.services ?? [])]
    .filter((each) => each.service === service)
    .flatMap((each) => Object.entries(each.spec?.env ?? {}));
  const files = new Map<string, Buffer>();
  // A secret from a variable names it, as `environment` does.
  for (const [name, content] of contents.get(service) ?? [])
    if ('file' in (sources.get(name) ?? {})) files.set(secretPath(name), content);
  for (const { target, entries } of configs.filter((each) => each.service === service))
    for (const { path, content } of entries) if (content) files.set(posix.join(target, path), content);
  return {
    service,
    env: spec.env,
    deployed: new Set(before.flatMap(([name, value]) => (value ? name : []))),
    files,
  };
}

function report(findings: readonly Finding[], progress: Pick<Progress, 'print' | 'warn'>): void {
  for (const { services, names, uses } of grouped(findings, 'withheld'))
    progress.print(
      `Withheld from ${services}: ${names.join(', ')} (for ${uses}). A service that needs such a variable must name it under \`environment\`.\n`,
    );
  for (const { services, names, uses } of grouped(findings, 'passed'))
    progress.warn(
      `\`env_file\` gives ${services} the credentials for ${uses}, which a compromised app could misuse. Unless the app needs them, withhold them with \`environment: { ${names.map((name) => `${name}: ""`).join(', ')} }\`.`,
    );
  for (const { services, names, uses } of grouped(findings, 'mounted'))
    progress.warn(
      `${services} can read the credentials for ${uses} in ${names.join(', ')}, which a compromised app could misuse. Unless the app needs them, move them out of that file, and export them in the shell that deploys.`,
    );
}

/** Services with the same findings share a message. */
function grouped(findings: readonly Finding[], wanted: Finding['outcome']) {
  const all = findings.filter(({ outcome }) => outcome === wanted);
  const distinct = (some: readonly Finding[], field: 'service' | 'name' | 'use') => [
    ...new Set(some.map((each) => each[field])),
  ];
  const namesOf = (service: string) =>
    distinct(
      all.filter((each) => each.service === service),
      'name',
    ).join();
  const groups = new Map<string, Finding[]>();
  for (const finding of all) {
    const names = namesOf(finding.service);
    groups.set(names, [...(groups.get(names) ?? []), finding]);
  }
  return [...groups.values()].map((group) => ({
    services: distinct(group, 'service').join(', '),
    names: distinct(group, 'name'),
    uses: distinct(group, 'use').join(' and '),
  }));
}
