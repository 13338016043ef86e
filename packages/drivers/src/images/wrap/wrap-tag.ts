/** Names a wrapped image without overwriting an image of the user's. */
import {
  CliError,
  type ImageContent,
  type ImageStore,
  isWrapped,
  msg,
  parseWrapLabel,
  suggest,
} from '@rollcall/deploy';

const IMAGE_ID = /^(?:sha256:)?([0-9a-f]{12,64})$/;

interface Request {
  readonly tag?: string | undefined;
  readonly isAutomatic?: boolean;
  readonly hasBackupTools?: boolean | undefined;
}

interface Naming {
  readonly tag: string;
  /** See `WrapLabel.isAutomatic`. */
  readonly isAutomatic: boolean;
}

/**
 * @param name the name of the original image
 * @throws CliError `NAME_TAKEN` if `rollcall wrap` would overwrite an image that the user did not specify
 */
export async function chooseTag(
  store: ImageStore,
  name: string,
  { digest }: ImageContent,
  { tag: given, isAutomatic = false, hasBackupTools }: Request,
): Promise<Naming> {
  if (given !== undefined) return { tag: given, isAutomatic };
  const defaultTag = (image: string) => nodeTag(image, hasBackupTools ? 'backup-' : '');
  const tag = defaultTag(name);
  const holder = await store.finishedImage(tag);
  if (!holder) return { tag, isAutomatic };
  const label = parseWrapLabel(holder.config.Labels);
  // `rollcall wrap --tag` may have given the name to another app.
  const { source = name } = label ?? {};
  const isOfThisImage = label?.tag === tag && (IMAGE_ID.test(source) || defaultTag(source) === tag);
  if (isOfThisImage && (await isWrapped(store, holder.id, holder.config.Labels))) {
    // Once the user has requested a tag, it is never removed automatically.
    return { tag, isAutomatic: isAutomatic && label.isAutomatic === true };
  }
  if (isAutomatic) return { tag: defaultTag(digest), isAutomatic };
  throw new CliError('NAME_TAKEN', `the name "${tag}" is taken by an image that is not a wrapped ${name}`, {
    advice: msg`Choose a name with ${suggest(`wrap ${name} --tag NAME`)}.`,
  });
}

/** `shop:2` becomes `shop:2-node`, or `shop:2-backup-node`. */
function nodeTag(name: string, variant: string): string {
  const [, id] = IMAGE_ID.exec(name) ?? [];
  if (id !== undefined) return `rollcall-node:${variant}${id.slice(0, 12)}`;
  const [repository = name] = name.split('@');
  return /:[^/]+$/.test(repository) ? `${repository}-${variant}node` : `${repository}:${variant}node`;
}
