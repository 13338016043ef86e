import { type Docker, entriesOf } from '@rollcall/docker';
import { statPath } from './path-stat.ts';
import { withUnstartedContainer } from './temporary-container.ts';

const SHELL = '/bin/sh';
/** The offset and the values of `e_machine` in elf(5). */
const MACHINE_OFFSET = 18;
const MACHINES = new Map([
  [62, 'amd64'],
  [183, 'arm64'],
]);

/** Implements `ImageStore.shellArchitecture`. */
export async function shellArchitecture(docker: Docker, image: string): Promise<string | undefined> {
  return await withUnstartedContainer(docker, { Image: image }, async (container) => {
    const path = (await statPath(container, SHELL)).linkTarget || SHELL;
    const [shell] = await entriesOf(await container.getArchive({ path }));
    return shell && programArchitecture(shell.content);
  });
}

/** Undefined for anything but an amd64 or arm64 program. */
function programArchitecture(program: Buffer): string | undefined {
  const isElf = program.length >= MACHINE_OFFSET + 2 && program.toString('latin1', 0, 4) === '\x7fELF';
  return isElf ? MACHINES.get(program.readUInt16LE(MACHINE_OFFSET)) : undefined;
}
