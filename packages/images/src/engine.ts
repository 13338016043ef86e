import type { FoundEngine } from '@rollcall/docker';

/** The engine on which images are built. */
export type Engine = Pick<FoundEngine, 'docker' | 'host'>;
