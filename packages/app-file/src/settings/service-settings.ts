import { readFileSync } from 'node:fs';
import { CliError, type Environment, type Spec } from '@rollcall/deploy';
import { tcpPortOf } from '@rollcall/membership';
import {
  expandPasswordFiles,
  findSetting,
  isPasswordFile,
  parseSettings,
  type SettingLine,
  splitLines,
} from '@rollcall/service-settings';
import { decodeText } from '@rollcall/templating/files';
import { hashPassword } from './passwords.ts';

const VARIABLE = 'ROLLCALL_SET';

/**
 * Applies `--set` to the environment of a service's nodes. The given values of a setting replace all of its current values,
 * and an empty value removes them. Other settings are kept.
 *
 * @param given `NAME=VALUE`
 * @param inherited the environment of the nodes' image
 * @param previous settings with password hashes to reuse, if those are not the ones in `spec`
 * @throws CliError `USAGE` for a setting that the balancers would reject
 */
export function withSettings(
  spec: Pick<Spec, 'env' | 'routes'>,
  given: readonly string[],
  { [VARIABLE]: inherited }: Environment,
  previous?: string,
): Environment {
  const { [VARIABLE]: before = inherited ?? '', ...others } = spec.env;
  const protocol = spec.routes?.some((route) => tcpPortOf(route) !== undefined) ? 'tcp' : 'http';
  const text = applyChanges(before, splitLines(given.join('\n')), protocol, previous ?? before);
  return text === '' && inherited === undefined ? others : { ...others, [VARIABLE]: text };
}

function applyChanges(
  before: string,
  changes: readonly SettingLine[],
  protocol: 'http' | 'tcp',
  previous: string,
): string {
  const changed = new Set(changes.map(({ name }) => settingName(name)));
  const kept = splitLines(before).filter(({ name }) => !changed.has(settingName(name)));
  const users = parseSettings(previous).values.get('basic-auth') ?? [];
  const added = changes.filter(({ value }) => value !== '').map((line) => formatLine(line, users));
  const text = [...kept.map((line) => line.text), ...added].join('\n');
  const rejected = parseSettings(text, protocol).rejected.find(
    ({ setting }) => changed.has(settingName(setting)) || setting === 'forward-auth-headers',
  );
  if (rejected) throw new CliError('USAGE', `--set ${rejected.setting} ${rejected.reason}`);
  return text;
}

/** All spellings and aliases of a setting replace each other. */
function settingName(name: string): string {
  return isPasswordFile(name) ? 'basic-auth' : (findSetting(name)?.setting.name ?? name.toLowerCase());
}

/** Uses the standard spelling, which balancers of earlier versions require. */
function formatLine({ text, name, value }: SettingLine, users: readonly string[]): string {
  if (isPasswordFile(name)) return expandPasswordFiles(text, readPasswordFile);
  const found = findSetting(name);
  if (!found || value === undefined) return text;
  const written = text.slice(text.indexOf('=') + 1);
  if (found.name === 'basic-auth') return `basic-auth=${hashPassword(value, users)}`;
  return found.name === name.toLowerCase() ? text : `${found.name}=${written}`;
}

function readPasswordFile(path: string): string {
  try {
    return decodeText(readFileSync(path), path);
  } catch (cause) {
    throw new CliError('USAGE', `--set basic-auth-file cannot be read: ${(cause as Error).message}`, {
      cause,
    });
  }
}
