/** The credentials of backups and notifications. An app that has them can read or delete its own backups. */

import { valueAt } from '../file/env-files.ts';
import { type ClusterExtension, EXTENSION, extensionOf } from '../file/extension.ts';
import { referencesIn } from '../file/shell-variables.ts';

const PASSWORD = `${EXTENSION}.backup.password`;
const NOTIFY = `${EXTENSION}.notify`;
const STORAGE = `the storage of ${EXTENSION}.backup`;
/** Others, such as a region, are no secret. */
const STORAGE_KEY = /KEY|SECRET|PASSWORD|TOKEN|CREDENTIAL|_SAS$/i;
/** A shorter value may be equal by chance. */
const VALUE_LENGTH_MIN = 8;

export interface Credentials {
  /** Maps the variables that are withheld to the key that uses them. */
  readonly variables: ReadonlyMap<string, string>;
  /** Maps secret values to their use. An app may need the same value, so these only lead to a warning. */
  readonly values: ReadonlyMap<string, string>;
}

/** @param documents the Compose files as they are written */
export function findCredentials(
  documents: readonly unknown[],
  { backup, notify }: ClusterExtension,
): Credentials {
  const variables = documents.map(extensionOf).flatMap((top) => {
    const written = valueAt(top, 'notify');
    const urls =
      typeof written === 'string' ? [written] : ['url', 'heartbeat'].map((key) => valueAt(written, key));
    return [
      ...usedBy(NOTIFY, urls.map(withoutHost).flatMap(variablesIn)),
      ...usedBy(PASSWORD, variablesIn(valueAt(valueAt(top, 'backup'), 'password'))),
    ];
  });
  const { repository = '', environment = {}, 'ssh-key': sshKey } = backup ?? {};
  const login = /\/\/[^/:]*:(.+)@/.exec(repository)?.[1];
  const storage = [
    ...Object.entries(environment).flatMap(([name, value]) => (STORAGE_KEY.test(name) ? value : [])),
    ...(login ? [repository, login] : []),
    // It may be a path instead.
    ...(sshKey?.includes('PRIVATE KEY') ? [sshKey] : []),
  ];
  const values = [
    ...usedBy(STORAGE, storage),
    ...usedBy(NOTIFY, [notify?.url, notify?.heartbeat]),
    ...usedBy(PASSWORD, [backup?.password]),
  ];
  return {
    variables: new Map(variables),
    values: new Map(values.filter(([value]) => value.length >= VALUE_LENGTH_MIN)),
  };
}

function usedBy(use: string, texts: readonly (string | undefined)[]): [string, string][] {
  return texts.flatMap((text) => (text ? [[text, use]] : []));
}

/** In `https://ntfy.${DOMAIN}/topic`, the variable is no secret, and the app probably needs it. */
function withoutHost(url: unknown): string {
  return String(url ?? '').replace(/^(https?:\/\/([^/]*@)?)[^/]*\//i, '$1/');
}

/** In `${NAME:+text}`, the variable only selects the text. */
function variablesIn(written: unknown): string[] {
  return referencesIn(String(written ?? '').replace(/\$\{\w+:?\+/g, ''));
}

export interface Recipient {
  readonly service: string;
  readonly env: Readonly<Record<string, string>>;
  /** The names in its `environment`; undefined if only Compose can read its definition. */
  readonly named: readonly string[] | undefined;
  /** The variables that it is deployed with, and that are not empty. */
  readonly deployed: ReadonlySet<string>;
  /** The contents of its secrets, configs and `config` mounts, by path. */
  readonly files: ReadonlyMap<string, Buffer>;
}

export interface Finding {
  /** Identifies it in the app's record. */
  readonly key: string;
  readonly service: string;
  /** A variable, or the path of a file. */
  readonly name: string;
  readonly use: string;
  readonly outcome: 'named' | 'withheld' | 'passed' | 'mounted';
}

/**
 * Decides which credentials a service gets. It keeps a variable that an env file has given it before, because it may
 * depend on that.
 *
 * @param recorded the outcomes of the last deploy
 */
export function judgeCredentials(
  { service, env, named, deployed, files }: Recipient,
  { variables, values }: Credentials,
  recorded: Readonly<Record<string, string>>,
): Finding[] {
  const found = (name: string, use: string) => ({ key: `${service} ${name}`, service, name, use });
  const inVariables = Object.entries(env).flatMap(([name, value]): Finding[] => {
    const use = variables.get(name) ?? values.get(value);
    if (!use || value === '') return [];
    const finding = found(name, use);
    if (named?.includes(name)) return [{ ...finding, outcome: 'named' }];
    // The container of a finished job may have been pruned, so the record comes first.
    const isKept = (recorded[finding.key] ?? (deployed.has(name) && 'passed')) === 'passed';
    return [{ ...finding, outcome: named && variables.has(name) && !isKept ? 'withheld' : 'passed' }];
  });
  const inFiles = [...files].flatMap(([path, content]): Finding[] => {
    const [, use] = [...values].findLast(([value]) => content.includes(value)) ?? [];
    return use ? [{ ...found(path, use), outcome: 'mounted' }] : [];
  });
  return [...inVariables, ...inFiles];
}
