import { type FoundEngine, statusOf } from '@rollcall/docker';

export interface ImageFound {
  id: string;
  /** Bytes, shared layers included. */
  size: number;
  labels: Record<string, string>;
  /** Absent where the engine does not record it, as for images made by BuildKit. */
  parentId?: string;
}

/** The image with this tag or ID; undefined when the engine does not have it. */
export async function findImage(engine: Engine, tag: string): Promise<ImageFound | undefined> {
  try {
    const { Id, Size, Config, Parent } = await engine.docker.getImage(tag).inspect();
    return { id: Id, size: Size, labels: Config?.Labels ?? {}, ...(Parent ? { parentId: Parent } : {}) };
  } catch (error) {
    if (statusOf(error) === 404) return undefined;
    throw error;
  }
}

/** The engine on which images are built. */
export type Engine = Pick<FoundEngine, 'docker' | 'host'>;
