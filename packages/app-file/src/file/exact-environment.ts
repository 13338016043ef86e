/** The YAML that Compose prints changes some values. Its JSON does not, but lacks the `x-` keys of services. */

import { mappingAt } from './values.ts';

/** Version 2.26 drops a value's leading line ending. All versions indent what follows a Unicode line separator. */
const MAY_BE_CHANGED = /: \|\d[-+]?$|[\u2028\u2029]/m;

/** @param readJson runs the same command with `--format json` */
export async function withExactEnvironments(
  document: unknown,
  yaml: string,
  readJson: () => Promise<unknown>,
): Promise<unknown> {
  if (!MAY_BE_CHANGED.test(yaml)) return document;
  const exact = mappingAt(mappingAt(await readJson())['services']);
  const services = Object.entries(mappingAt(mappingAt(document)['services'])).map(([name, service]) => {
    const { environment } = mappingAt(exact[name]);
    return [name, environment ? { ...mappingAt(service), environment } : service];
  });
  return { ...mappingAt(document), services: Object.fromEntries(services) };
}
