import { CliError, type Environment } from '@rollcall/deploy';

/** Changes to environment variables. Other variables keep their values. */
export interface VariableOptions {
  readonly set?: Environment | undefined;
  readonly unset?: readonly string[] | undefined;
}

/** @throws CliError `USAGE` when a variable is both set and unset */
export function changedEnvironment(
  { set = {}, unset = [] }: VariableOptions,
  before: Environment = {},
): Environment {
  const both = unset.find((name) => Object.hasOwn(set, name));
  if (both !== undefined) throw new CliError('USAGE', `${both} cannot be both set and unset`);
  return Object.fromEntries(Object.entries({ ...before, ...set }).filter(([name]) => !unset.includes(name)));
}
