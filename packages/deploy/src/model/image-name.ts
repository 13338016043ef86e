/** Whether the name starts with a registry's host, rather than with a user of Docker Hub. */
export function namesRegistry(image: string): boolean {
  return /^(?:[^/]*[.:][^/]*|localhost)\//.test(image);
}

/** Adds Docker's default tag to a name that has neither a tag nor a digest. */
export function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}

/** The name without its tag and digest, and without the prefixes that Docker Hub's names may omit. */
export function repositoryName(image: string): string {
  return image
    .replace(/@.*$/, '')
    .replace(/:[^/]+$/, '')
    .replace(/^(?:(?:index\.)?docker\.io\/)?(?:library\/)?/, '');
}

/** Whether Rollcall gives such names to images on an engine. On Docker Hub, anyone could own them. */
export function isOwnRepository(image: string): boolean {
  return /^(?:localhost\/)?rollcall(?:(?:-kept|-partial|-release)?\/|-node$)/.test(repositoryName(image));
}
