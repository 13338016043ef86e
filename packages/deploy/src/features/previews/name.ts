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

export function previewId(app: string, name: string): PreviewId {
  const whole = `${app}--${name}`;
  if (isClusterName(whole)) return { app, name, cluster: whole };
  const hash = createHash('sha256').update(whole).digest('hex').slice(0, 8);
  // An image name cannot mix separators.
  return { app, name, cluster: `${app.slice(0, 14).replace(/_+$/, '')}--${name.slice(0, 15)}-${hash}` };
}
