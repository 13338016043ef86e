import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ImageError } from '@rollcall/images';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type BuildRequest,
  buildImage,
  connectEngine,
  type Engine,
  findImage,
  removePrivateEngine,
  startPrivateEngine,
} from '../src/index.ts';
import { makeRoot, removeRootsOfKilledRuns } from './killed-runs.ts';
import { canRunPrivateEngines } from './machine.ts';
import { buildNodeImage, nodeImage } from './node-image.ts';

describe.skipIf(!canRunPrivateEngines)('buildImage', () => {
  const given = process.env['DOCKER_HOST'];
  let root: string;
  let workspace: string;
  let engine: Engine;

  beforeAll(async () => {
    delete process.env['DOCKER_HOST'];
    await removeRootsOfKilledRuns();
    root = makeRoot();
    workspace = join(root, 'build');
    mkdirSync(workspace);
    await startPrivateEngine({ workspace, progress: () => {} });
    engine = await connectEngine({ workspace });
    await buildNodeImage(engine);
  });

  afterAll(async () => {
    await removePrivateEngine({ workspace });
    rmSync(root, { recursive: true, force: true });
    if (given !== undefined) process.env['DOCKER_HOST'] = given;
  });

  /** BuildKit may lose the output of a step that exits immediately. */
  const linger = 'setTimeout(() => undefined, 1000);';

  function request(dockerfile: string, changes: Partial<BuildRequest> = {}): BuildRequest {
    return {
      context: new Map([
        [join('docker', 'Dockerfile'), { content: dockerfile }],
        [
          'hello.mjs',
          {
            content: `console.log("hello", process.argv[2]); console.log("ünïcödé"); ${linger}\n`,
            mode: 0o755,
          },
        ],
      ]),
      dockerfile: 'docker/Dockerfile',
      tags: ['rollcall-engine-test/built:1', 'rollcall-engine-test/built:2'],
      labels: { 'rollcall.inputs': 'abc' },
      buildArgs: { WHO: 'world' },
      onLine: () => {},
      ...changes,
    };
  }

  const twoStages = `
FROM ${nodeImage} AS first
ARG WHO
COPY hello.mjs /hello.mjs
RUN ["/bin/node", "-e", "fs.writeFileSync('/made', 'x')"]
FROM first AS second
RUN ["/bin/node", "/hello.mjs", "world"]
FROM ${nodeImage}
COPY --from=first /made /made
COPY --from=second /hello.mjs /hello.mjs
`;

  test('builds stages on local images and gives all tags and labels', async () => {
    const lines: string[] = [];
    const built = await buildImage(engine, request(twoStages, { onLine: (line) => lines.push(line) }));
    expect(built.labels).toEqual({ 'rollcall.inputs': 'abc' });
    expect(built.size).toBeGreaterThan(1_000_000);
    expect(await findImage(engine, 'rollcall-engine-test/built:1')).toEqual(built);
    expect(await findImage(engine, 'rollcall-engine-test/built:2')).toEqual(built);
    expect(lines).toEqual(expect.arrayContaining(['hello world', 'ünïcödé']));
  });

  test('builds the same sources to the same image again', async () => {
    const first = await buildImage(engine, request(twoStages));
    const again = await buildImage(engine, request(twoStages));
    expect(again.id).toBe(first.id);
  });

  test('the error of a failed step has the end of its output', async () => {
    const program = `console.log('the end'); process.exitCode = 3; ${linger}`;
    const failing = `FROM ${nodeImage}\nRUN ["/bin/node", "-e", "${program}"]\n`;
    const building = buildImage(engine, request(failing));
    await expect(building).rejects.toThrow(ImageError);
    await expect(building).rejects.toMatchObject({
      code: 'BUILD_FAILED',
      message: expect.stringMatching(
        /rollcall-engine-test\/built:1 from docker\/Dockerfile failed.*the end/s,
      ),
    });
  });

  test('a missing image is undefined', async () => {
    expect(await findImage(engine, 'rollcall-engine-test/absent')).toBeUndefined();
  });
});
