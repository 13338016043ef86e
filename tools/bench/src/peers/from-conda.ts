import { condaProgram, type Stage } from '@rollcall/testkit';
import type { Installation } from './peer.ts';

export async function fromConda(stage: Stage, name: string, version: string): Promise<Installation> {
  const content = await condaProgram(stage, name, version);
  return { image: 'rollcall/os', files: { [`/usr/bin/${name}`]: { content, mode: 0o755 } } };
}
