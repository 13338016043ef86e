import Handlebars from 'handlebars';
import { TemplateError } from './errors.ts';
import { BLOCKS, ESCAPE, type PositionHash, REQUIRE, strictSyntax } from './syntax.ts';

export interface Template<Values> {
  /** Throws `TemplateError` UNKNOWN_VARIABLE or VALUE_REFUSED. */
  render(values: Values): string;
}

export interface TemplateOptions {
  /** The template's name in errors. */
  readonly file: string;
  /** Escapes a value for the format of the output. What it throws becomes VALUE_REFUSED. */
  readonly escape: (value: string) => string;
  /** Partials, included as `{{> name}}`. They can include each other. */
  readonly partials?: Readonly<Record<string, string>>;
  /** Helpers, called as `{{name argument}}`. Their results are escaped like any other value. */
  readonly helpers?: Readonly<Record<string, (...values: never[]) => unknown>>;
}

/**
 * Compiles a Handlebars template strictly: undefined variables, unknown helpers, unknown partials and
 * unescaped output are errors. `null` and `false` are valid in `{{#if}}`, but `null` cannot be output.
 * Inherited properties are not accessible. Throws `TemplateError`.
 */
export function compileTemplate<Values>(text: string, options: TemplateOptions): Template<Values> {
  const { file, partials = {}, helpers = {} } = options;
  const known = {
    helpers: new Set(Object.keys(helpers)),
    partials: new Set(Object.keys(partials)),
  };
  const names = [...known.helpers, ...BLOCKS, REQUIRE, ESCAPE];
  const knownHelpers = Object.fromEntries(names.map((name) => [name, true])) as unknown as KnownHelpers;
  const environment = Handlebars.create();
  const compile = (source: string, name: string) =>
    environment.compile(strictSyntax(source, name, known), {
      knownHelpers,
      knownHelpersOnly: true,
      // The ESCAPE helper replaces Handlebars' HTML escaping.
      noEscape: true,
    });

  environment.registerHelper(REQUIRE, requireValue);
  environment.registerHelper(ESCAPE, (value: unknown, { hash }: Options) =>
    output(value, hash, options.escape),
  );
  for (const [name, helper] of Object.entries(helpers)) {
    environment.registerHelper(name, (...values: unknown[]) => helper(...(values.slice(0, -1) as never[])));
  }
  for (const [name, source] of Object.entries(partials)) {
    environment.registerPartial(name, compile(source, name));
  }
  const template = compile(text, file);
  const access = { allowProtoPropertiesByDefault: false, allowProtoMethodsByDefault: false };
  return { render: (values) => template(values, access) };
}

type KnownHelpers = NonNullable<CompileOptions['knownHelpers']>;
interface Options {
  readonly hash: PositionHash;
}

function requireValue(value: unknown, { hash }: Options): unknown {
  if (value !== undefined) return value;
  const { subject } = hash;
  throw new TemplateError('UNKNOWN_VARIABLE', hash, `"${subject}" has no value`, { subject });
}

function output(value: unknown, position: PositionHash, escaped: TemplateOptions['escape']): string {
  const { subject } = position;
  const rejection = (why: string, cause?: unknown) =>
    new TemplateError('VALUE_REFUSED', position, `the value of "${subject}" ${why}`, { subject, cause });
  if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean') {
    throw rejection('is neither a string nor a number');
  }
  try {
    return escaped(String(value));
  } catch (error) {
    throw rejection(error instanceof Error ? error.message : String(error), error);
  }
}
