/** Adds Rollcall's keys to the text of a Compose file. */
import { isDeepStrictEqual } from 'node:util';
import { EXTENSION } from '../app/file/extension.ts';
import type { NodeChoice } from './choose-nodes.ts';
import { commentOut, type Path, prependValue, readData, scalarText, setValue } from './yaml-text.ts';

export interface Additions {
  /** The project name, for a file that has none. */
  readonly name: string | undefined;
  readonly host: string | undefined;
  readonly https: boolean | undefined;
  readonly nodes: readonly NodeChoice[];
  /** The names of all services. */
  readonly services: readonly string[];
}

export interface Completion {
  readonly text: string;
  /** One line for each change. */
  readonly changes: readonly string[];
  /** The changes that are left to the user. */
  readonly warnings: readonly string[];
}

/** Returns the completed text. It is idempotent. */
export function complete(text: string, { name, host, https, nodes, services }: Additions): Completion {
  const draft = new Draft(text);
  const isNode = (service: string) => valueAt(draft.text, ['services', service, EXTENSION]) !== undefined;
  const existing = services.filter(isNode);
  if (name !== undefined) draft.prepend('name', scalarText(name));
  if (host !== undefined) draft.set([EXTENSION, 'host'], scalarText(host));
  if (https !== undefined) draft.set([EXTENSION, 'https'], String(https));
  for (const node of nodes) addNode(draft, node, existing.includes(node.name));
  for (const service of services) {
    const isIntended = existing.includes(service) || nodes.some((node) => node.name === service);
    // Nodes are numbered, and several run during a deploy.
    const keys = isIntended ? ['ports', 'hostname', 'container_name'] : ['container_name'];
    for (const key of keys) draft.disable(['services', service, key]);
    if (isNode(service) && !isIntended) {
      draft.warnings.push(
        `${service} inherits ${EXTENSION} through an anchor. Anchor only the keys that it shares.`,
      );
    }
  }
  return draft;
}

function addNode(draft: Draft, { name, route, port }: NodeChoice, exists: boolean): void {
  const path = ['services', name, EXTENSION];
  if (route !== undefined) draft.set([...path, 'route'], scalarText(route), !exists);
  if (port !== undefined) draft.set([...path, 'port'], /^\d+$/.test(port) ? port : scalarText(port), !exists);
  if (route === undefined && port === undefined && !exists) draft.set(path, '{}');
}

class Draft implements Completion {
  text: string;
  readonly changes: string[] = [];
  readonly warnings: string[] = [];

  constructor(text: string) {
    this.text = text;
  }

  prepend(key: string, value: string): void {
    this.text = prependValue(this.text, key, value);
    this.changes.push(`${key}: ${value}`);
  }

  /** @param isForced writes the key even if an equal value is inherited through an anchor */
  set(path: Path, value: string, isForced = false): void {
    if (!isForced && isDeepStrictEqual(valueAt(this.text, path), readData(value))) return;
    this.text = setValue(this.text, path, value);
    this.changes.push(`${path.join('.')}: ${value}`);
  }

  /** Comments a key out, if it has an effect. */
  disable(path: Path): void {
    const effective = (text: string) => [valueAt(text, path) ?? []].flat();
    if (effective(this.text).length === 0) return;
    const commented = commentOut(this.text, path);
    if (commented !== this.text && isValid(commented)) {
      this.text = commented;
      this.changes.push(`${path.join('.')} is commented out`);
    }
    const remaining = valueAt(this.text, path);
    if (effective(this.text).length === 0) return;
    if (Array.isArray(remaining) && isValid(setValue(this.text, path, '[]'))) this.set(path, '[]');
    else this.warnings.push(`Remove ${path.join('.')}, which Rollcall does not support.`);
  }
}

function valueAt(text: string, path: Path): unknown {
  return path.reduce((data, key) => (data as Record<string, unknown> | undefined)?.[key], readData(text));
}

/** An edit breaks the file if it removes an anchor that is still in use. */
function isValid(text: string): boolean {
  try {
    readData(text);
    return true;
  } catch {
    return false;
  }
}
