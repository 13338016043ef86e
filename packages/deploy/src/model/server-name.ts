/** Returns the host name in the address of a remote engine; undefined for a local one. */
export function serverName(engineHost: string | undefined): string | undefined {
  return /^(?:ssh|tcp):\/\/(?:[^/]*@)?(\[[^\]]*\]|[^:/]*)/i
    .exec(engineHost ?? '')?.[1]
    ?.replace(/^\[|\]$/g, '');
}
