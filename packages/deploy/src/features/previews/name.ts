import { createHash } from 'node:crypto';
import { isClusterName } from '../../model/names.ts';

/** A preview is a cluster of its own that runs an app's file. */
export interface PreviewId {
  readonly app: string;
  readonly name: string;
  readonly cluster: string;
}

export const PREVIEW_NAME_SYNTAX = 'at most 40 letters, digits and single "-" between them, such as pr-42';

/** The name becomes a part of a host name. Without "--", no two previews have the same cluster. */
export function parsePreviewName(text: string): string | undefined {
  const name = text.trim().toLowerCase();
  return /^(?=.{1,40}$)[a-z0-9]+(-[a-z0-9]+)*$/.test(name) ? name : undefined;
}

/** Turns the name of a branch into that of a preview. A hash stands for the characters that do not fit. */
export function derivePreviewName(text: string): string | undefined {
  const branch = text
    .trim()
    .toLowerCase()
    .replace(/^refs\/heads\//, '');
  // A separator at either end is what an unset variable leaves of `pr-$NUMBER`.
  if (/^$|^[-/]|[-/]$|[\s$*]/.test(branch)) return undefined;
  const slug = (each: string) => each.match(/[a-z0-9]+/g)?.join('-') ?? '';
  const plain = /^[!-~]+$/.test(branch) ? parsePreviewName(slug(branch)) : undefined;
  return plain ?? slug(`${slug(branch).slice(0, 31)}-${shortHash(branch)}`);
}

const shortHash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 8);

export function previewId(app: string, name: string): PreviewId {
  const whole = `${app}--${name}`;
  if (isClusterName(whole)) return { app, name, cluster: whole };
  const hash = shortHash(whole);
  // An image name cannot mix separators.
  return { app, name, cluster: `${app.slice(0, 14).replace(/_+$/, '')}--${name.slice(0, 15)}-${hash}` };
}
