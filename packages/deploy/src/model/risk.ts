/** A step of a plan that is destructive or surprising. */
export interface Risk {
  /**
   * The kind determines how it is confirmed: a `change` with "y", a `deletion` of data with the app's name, and the
   * `takeover` of another repository's app only with --yes.
   */
  readonly kind: 'change' | 'deletion' | 'takeover';
  /** One sentence without a period that states what happens. */
  readonly text: string;
  /** Lines that show how to avoid it. */
  readonly advice?: readonly string[];
  /** A script needs --yes for it, even if the app is not protected. */
  readonly needsConsent?: true;
}

/** @param texts may repeat, because the nodes of a service are alike */
export function riskyChanges(texts: readonly string[]): Risk[] {
  return [...new Set(texts)].map((text) => ({ kind: 'change', text }));
}
