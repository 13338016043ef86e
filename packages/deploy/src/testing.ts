/** Helpers for the tests of other packages. This module is not published. */

export { engineContainer, foundBalancer, foundContainer, plainContainer } from './model/test-containers.ts';
export { recordedProgress } from './support/test-progress.ts';
