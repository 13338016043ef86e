/** Whether the name starts with a registry's host, rather than with a user of Docker Hub. */
export function namesRegistry(image: string): boolean {
  return /^(?:[^/]*[.:][^/]*|localhost)\//.test(image);
}

/** Adds Docker's default tag to a name that has neither a tag nor a digest. */
export function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}
