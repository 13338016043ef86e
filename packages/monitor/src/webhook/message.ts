/** A notification. All of its text is plain; each format escapes and shortens it. */
export interface Message {
  /** It stays the same when a delivery is retried, so a receiver can drop duplicates. */
  readonly id: string;
  readonly app: string;
  /** When it happened, in ISO 8601. */
  readonly time: string;
  /** A problem is `firing` and then `resolved`. A command has `succeeded` or `failed`. */
  readonly status: 'firing' | 'resolved' | 'succeeded' | 'failed';
  readonly kind: string;
  /** Such as a service or a host name. */
  readonly subject?: string | undefined;
  /** One or two sentences, without the app's name. */
  readonly text: string;
}
