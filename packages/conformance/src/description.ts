import { deepEqual, match, ok } from 'node:assert/strict';
import {
  defineHandler,
  type Role,
  readConfig,
  servicesOf,
  settings,
  type Variable,
  type Variables,
} from '@rollcall/handler';
import { BACKEND, encodeTags } from '@rollcall/membership';
import { compile, defineService, type Service } from '@rollcall/supervision';
import fc from 'fast-check';

const VARIABLE_NAME = /^(X_)?ROLLCALL_[A-Z][A-Z0-9]*(_[A-Z0-9]+)*$/;
/** Unusual values that users might set. */
const ODD_TEXTS = [' ', '-1', '0', '/', '\n', '\0', '{{', '💥', 'x'.repeat(10_000)];

/** The static checks of a role's definition, by name. */
export function descriptionChecks(role: Role): Record<string, () => Promise<void>> {
  const variables = Object.values(role.variables);
  return {
    'its name is valid and its variables do not conflict with the common ones': async () =>
      void defineHandler(role),
    'its variables are named ROLLCALL_… and have one-line descriptions': async () => {
      for (const { name, about, allowed } of variables) {
        match(name, VARIABLE_NAME);
        match(about, /^\S.*[^\s.]$/, `${name}: "about" must be one line without a full stop`);
        match(allowed, /^\S.*\S$/, `${name}: "allowed" must be one line`);
      }
    },
    'each string or number default is a valid value of its variable': async () => {
      const isWritten = ({ fallback }: Variable<unknown>) => ['string', 'number'].includes(typeof fallback);
      for (const { name, fallback, parse } of variables.filter(isWritten))
        deepEqual(parse(String(fallback)), fallback, `${name} does not allow its own default`);
    },
    'every value of a variable is either parsed or rejected': async () => {
      for (const { parse } of variables) for (const text of ODD_TEXTS) parse(text);
    },
    'every value that a variable treats as plain is valid': async () => {
      for (const variable of [...Object.values(settings), ...variables]) {
        if (variable.plain === undefined) continue;
        const plain = fc.stringMatching(new RegExp(`^(${variable.plain})$`));
        const isRead = (text: string) => void readConfig({ [variable.name]: text }, { variable });
        fc.assert(fc.property(plain, isRead), { seed: 78, numRuns: 300 });
      }
    },
    'its services compile and stop within the timeout of docker stop': async () => {
      for (const service of role.services) defineService(service);
      compile(servicesOf(role));
    },
    'its services read no ROLLCALL_… variable that a node would reject': async () => {
      const known = [...variables, ...Object.values(settings)].map(({ name }) => name);
      for (const name of role.services.flatMap(variablesOf))
        ok(!name.startsWith('ROLLCALL_') || known.some((each) => each === name), `${name} is not known`);
    },
    'its tags fit, with the longest values that its variables allow': async () => {
      const tags = role.backendTags?.(longestConfig(role.variables));
      const boot = 'b'.repeat(12);
      encodeTags(tags ? { ...tags, role: BACKEND, boot } : { role: role.name, boot });
    },
  };
}

function variablesOf({ command, port, stop }: Service): string[] {
  const limit = stop?.limitMs;
  return [
    ...('variable' in command ? [command.variable] : []),
    ...(port ? [port.variable] : []),
    ...(typeof limit === 'object' ? [limit.secondsVariable] : []),
  ];
}

/** More than fits into the tags of a node. */
const MAX_LENGTH = 600;

/** Generators for the kinds of string that variables accept, at any length. */
const KINDS: readonly ((length: number) => string)[] = [
  (length) => 'x'.repeat(length),
  (length) => `/${'x'.repeat(length - 1)}`,
  (length) => `x/${'x'.repeat(length - 2)}`,
];

function longestConfig(variables: Variables): Record<string, unknown> {
  return Object.fromEntries(Object.entries(variables).map(([key, variable]) => [key, longest(variable)]));
}

function longest(variable: Variable<unknown>): unknown {
  if (typeof variable.fallback === 'number') return greatest(variable, variable.fallback);
  for (let length = MAX_LENGTH; length > 2; length -= 1) {
    for (const kind of KINDS) {
      const value = variable.parse(kind(length));
      if (value !== undefined) return value;
    }
  }
  return variable.fallback;
}

/** Finds the largest valid value by bisection, assuming that every number from the default up to it is valid. */
function greatest({ parse }: Variable<unknown>, fallback: number): number {
  let allowed = fallback;
  let rejected = 1e9;
  while (rejected - allowed > 1) {
    const middle = Math.floor((allowed + rejected) / 2);
    if (parse(String(middle)) === undefined) rejected = middle;
    else allowed = middle;
  }
  return allowed;
}
