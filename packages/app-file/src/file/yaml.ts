/** Parses the YAML of Compose files. */
import {
  type Document,
  isMap,
  isNode,
  isPair,
  isScalar,
  type Pair,
  parseDocument,
  Scalar,
  visit,
} from 'yaml';

/** Marks a mapping, or wraps an `env_file`, with Compose's tag `!override`, which replaces that of an earlier file. */
export const OVERRIDE = '!override';

/** Marks a variable that `!reset` removes from an `environment`, where null passes one on. */
export const RESET = '!reset';

/**
 * Parses what `docker compose config` prints.
 *
 * @param isEscaped Compose has doubled every dollar sign, as it does after interpolating
 * @throws Error for invalid YAML
 */
export function parseResolved(yaml: string, isEscaped: boolean): unknown {
  const document = parseKeepingText(isEscaped ? yaml.replaceAll('$$', () => '$') : yaml);
  const [error] = document.errors;
  if (error) throw error;
  return document.toJS();
}

/** Parses a file as the user wrote it. `!reset` becomes null, except for a variable. Returns undefined for invalid YAML, which Compose reports. */
export function parseWritten(yaml: string): unknown {
  const document = parseKeepingText(yaml);
  visit(document, {
    Pair(_, pair, ancestors) {
      if (isNode(pair.value) && pair.value.tag === RESET)
        pair.value = isVariable(ancestors) ? document.createNode({ [RESET]: true }) : new Scalar(null);
      else if (isEmptyService(pair, ancestors)) pair.value = document.createNode({});
      else if (isMap(pair.value) && pair.value.tag === OVERRIDE) pair.value.set(OVERRIDE, true);
      else if (String(pair.key) === 'env_file' && isNode(pair.value) && pair.value.tag === OVERRIDE)
        pair.value = document.createNode({ [OVERRIDE]: pair.value });
    },
  });
  try {
    return document.toJS({ maxAliasCount: 10_000 });
  } catch {
    return undefined;
  }
}

function isVariable(ancestors: readonly unknown[]): boolean {
  const keys = ancestors.filter(isPair).map(({ key }) => String(key));
  return keys.length === 3 && keys[0] === 'services' && keys[2] === 'environment';
}

/** Unlike `!reset`, it removes nothing. */
function isEmptyService({ value }: Pair, ancestors: readonly unknown[]): boolean {
  const keys = ancestors.filter(isPair).map(({ key }) => String(key));
  return keys.join() === 'services' && (isScalar(value) ? value.value : value) === null;
}

/** Compose does not quote a string that is too large to be a number in Go, such as the commit `123e4567`. */
function parseKeepingText(yaml: string): Document {
  const document = parseDocument(yaml, { merge: true, prettyErrors: false, logLevel: 'error' });
  visit(document, {
    Scalar(_, scalar) {
      if (typeof scalar.value === 'number' && String(scalar.value) !== scalar.source)
        scalar.value = scalar.source;
    },
  });
  return document;
}
