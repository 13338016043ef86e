import { decodeText, readIfPresent, readTextIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import { BalancerError } from '../errors.ts';
import { DEFAULT_TEMPLATE_FILE } from '../paths.ts';
import { builtInText } from './built-in-template.ts';

/** A template of haproxy.cfg. */
export interface TemplateSource {
  /** Its path, or another name for messages. */
  readonly file: string;
  readonly text: string;
}

export const builtInTemplate: TemplateSource = { file: 'the built-in template', text: builtInText };

/** Decodes a template from a file's bytes. Throws `FileError` FILE_NOT_UNICODE. */
export function templateFrom(file: string, bytes: Buffer): TemplateSource {
  return { file, text: decodeText(bytes, file) };
}

/**
 * The configured template: the given file, else the one at the default path, else the built-in one. Throws
 * `BalancerError` TEMPLATE_MISSING, `FileError`.
 */
export async function readTemplate(given: string | undefined): Promise<TemplateSource> {
  const file = given ?? DEFAULT_TEMPLATE_FILE;
  const text = await readTextIfPresent(file);
  if (text !== undefined) return { file, text };
  if (given === undefined) return builtInTemplate;
  throw new BalancerError('TEMPLATE_MISSING', `There is no template at ${given}`);
}

const TemplateFile = v.object({ file: v.string(), text: v.string() });

/** Persists the last template that HAProxy ran successfully, so that it survives a handler restart. */
export class LastKnownGoodTemplate {
  readonly #path: string;
  #template: TemplateSource | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  async load(): Promise<TemplateSource | undefined> {
    this.#template ??= await this.#read();
    return this.#template;
  }

  async save(template: TemplateSource): Promise<void> {
    if (this.#template?.text === template.text) return;
    this.#template = template;
    await writeIfChanged(this.#path, JSON.stringify(template), { durable: false });
  }

  async #read(): Promise<TemplateSource | undefined> {
    const text = await readIfPresent(this.#path);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), TemplateFile), text);
    return parsed.success ? parsed.output : undefined;
  }
}
