import { delimiter, dirname } from 'node:path';
import { dockerCommand, dockerTool, outerEnvironment, type RemoteServer } from '@rollcall/testkit';
import { expect } from 'vitest';
import { Terminal } from './terminal.ts';

/** Runs command lines in a project's directory, with an `ssh` that leads to this server. */
export async function operatorOf(server: RemoteServer, directory: string) {
  const terminal = await Terminal.withCli(directory, {
    DOCKER_CONFIG: dirname(dirname(await dockerTool('docker-compose'))),
    PATH: [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
  });
  /** @returns stdout and stderr */
  const exitingWith = (code: number) => async (line: string) => {
    const all = await terminal.run(`{ ${line}; } 2>&1 < /dev/null; echo "exit $?"`);
    expect(all).toMatch(new RegExp(`exit ${code}\n$`));
    return all.replace(/exit \d+\n$/, '');
  };
  return { succeed: exitingWith(0), fail: exitingWith(1), exitingWith };
}

export type Operator = Awaited<ReturnType<typeof operatorOf>>;
