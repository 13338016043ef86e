/** The risks of deploying with the wrong variables or secrets. No text includes a value. */
import {
  type History,
  type Release,
  type Risk,
  riskyChanges,
  type SecretTexts,
  type Spec,
  secretPath,
} from '@rollcall/deploy';
import { isMapping, mappingAt } from '../file/values.ts';
import { parseWritten } from '../file/yaml.ts';
import type { ComposeFile } from '../source/find-files.ts';
import { passwordRisks, type Values } from './passwords.ts';

interface Deploy {
  readonly specs: readonly Spec[];
  readonly secrets: SecretTexts;
  readonly files: readonly ComposeFile[];
  readonly envFiles: readonly string[];
}

type Releases = Pick<History, 'current' | 'app' | 'find'>;

export function valueRisks({ specs, secrets, files, envFiles }: Deploy, history: Releases): Risk[] {
  const { current, app } = history;
  if (!current) return [];
  const documents = files.map(({ text }) => mappingAt(parseWritten(text)));
  const services = specs.flatMap((spec) => {
    const before = releasedValues(current, spec.service);
    return before ? [{ spec, before, now: valuesOf(spec, (version) => secrets.get(version)) }] : [];
  });
  const changes = services.flatMap(({ spec: { service = '' }, before, now }) =>
    [...before.keys()]
      .filter((name) => before.get(name) !== now.get(name) && !isLiteral(name, service, documents))
      .map((name) => ({ service, name, value: now.get(name) })),
  );
  const suspect = changes.flatMap(({ service, name, value }) => {
    if (value === undefined) return [];
    if (value.trim() === '') return [`${name} becomes empty`];
    const earlier = predecessors(current, history).find(
      (each) => releasedValues(each, service)?.get(name) === value,
    );
    return earlier ? [`${name} returns to the value that it had in release ${earlier.number}`] : [];
  });
  const [old, now] = [app.envFiles ?? envFiles, envFiles].map((each) => each.join(', ') || 'no env file');
  const names = [...new Set(changes.map(({ name }) => name))].join(', ');
  const source = `this deploy reads ${now} and changes ${names}, but the last one read ${old}`;
  return [
    ...riskyChanges([...(names && old !== now ? [source] : []), ...suspect]),
    ...services.flatMap(passwordRisks),
  ];
}

/** A release that was rolled back is not among them, because deploying its values again is expected. */
function predecessors({ previous }: Release, history: Releases): Release[] {
  const release = history.find(previous);
  return release ? [release, ...predecessors(release, history)] : [];
}

function releasedValues({ services, secrets }: Release, service: string | undefined): Values | undefined {
  const spec = services.find((each) => each.service === service)?.spec;
  return (
    spec &&
    valuesOf(spec, (version) =>
      version in secrets ? Buffer.from(secrets[version] ?? '', 'base64') : undefined,
    )
  );
}

/** Configs, which have a path as their name, are usually in Git. */
function valuesOf({ env, secrets = {} }: Spec, contentOf: (version: string) => Buffer | undefined): Values {
  const files = Object.entries(secrets).flatMap(([name, version]) => {
    const content = name.startsWith('/') ? undefined : contentOf(version);
    return content ? [[secretPath(name), content.toString('latin1')] as const] : [];
  });
  return new Map([...Object.entries(env).filter(([name]) => !/^(X_)?ROLLCALL_/.test(name)), ...files]);
}

/** A value that a Compose file spells out is the same on every machine. */
function isLiteral(
  name: string,
  service: string,
  documents: readonly Readonly<Record<string, unknown>>[],
): boolean {
  const written = documents.map((document) => {
    const { environment } = mappingAt(mappingAt(document['services'])[service]);
    return Array.isArray(environment)
      ? environment.find((each) => String(each).startsWith(`${name}=`))
      : mappingAt(environment)[name];
  });
  const last = written.findLast((value) => value !== undefined) ?? '$';
  return !isMapping(last) && !String(last).replaceAll('$$', '').includes('$');
}
