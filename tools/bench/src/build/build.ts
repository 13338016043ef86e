import { rounded } from '@rollcall/churn';
import { connectEngine } from '@rollcall/engine';
import { flatDockerfile, packagesOfOs, WORKSPACE } from '@rollcall/lab';
import { Stage } from '@rollcall/testkit';
import type { Findings, Part } from '../result.ts';
import { newBytes, type Snapshot, snapshot } from './stored.ts';
import { WorkspaceCopy } from './workspace-copy.ts';

/** A small package that no image has. */
const PACKAGE = 'tree';
const MB = 1_000_000;

interface Edit {
  readonly name: string;
  /** Applies the edit. Omitted for a rebuild without changes. */
  readonly make?: (copy: WorkspaceCopy) => Promise<void>;
  /** Packages to add to the flat Dockerfiles. All other edits reach them through Rollcall's images. */
  readonly adds?: readonly string[];
}

const HANDLER: Edit = {
  name: "an edit in a role's handler",
  make: (copy) => copy.editPackage('webapp-handler'),
};
const FULL: Edit[] = [
  { name: 'nothing changed' },
  HANDLER,
  { name: 'an edit in a shared package', make: (copy) => copy.editPackage('membership') },
  {
    name: 'one more Debian package in base',
    make: (copy) =>
      copy.runInBase(`apt-get update && apt-get install --yes ${PACKAGE} && rm -rf /var/lib/apt/lists/*`),
    adds: [PACKAGE],
  },
];
const QUICK: Edit[] = [HANDLER];

/** The result of one build strategy after one edit. */
interface Built {
  readonly seconds: number;
  /** The uncompressed size of the new layers, which every host must pull. */
  readonly newBytes: number;
  readonly snapshot: Snapshot;
}

interface Step {
  readonly name: string;
  readonly family: Built;
  readonly flat: Built;
}

/** Measures the cost of building and rebuilding all images. */
export const build: Part = {
  name: 'build',
  about:
    'Build time of all images in a copy of the workspace: from an empty cache, then after each of a series of changes. For comparison, ' +
    'a balancer image and a web node image are each built from Debian with one flat Dockerfile.',
  run: async ({ quick, log }) => {
    const stage = await Stage.open('bench-build');
    try {
      const engine = await connectEngine({ workspace: WORKSPACE });
      const copy = await WorkspaceCopy.make(stage, { host: engine.host, cold: !quick });
      const steps: Step[] = [];
      for (const { name, make, adds = [] } of [{ name: 'empty cache' }, ...(quick ? QUICK : FULL)]) {
        log(name);
        await make?.(copy);
        const before = steps.at(-1);
        const measure = async (way: 'family' | 'flat', run: () => Promise<string[]>): Promise<Built> => {
          const from = performance.now();
          const images = await run();
          const seconds = (performance.now() - from) / 1_000;
          const now = await snapshot(engine, stage, `${way}-${steps.length}`, images);
          return {
            seconds,
            newBytes: before ? await newBytes(engine, before[way].snapshot, now) : now.bytes,
            snapshot: now,
          };
        };
        const family = await measure('family', async () => {
          await copy.build();
          return [...copy.images.values()];
        });
        // Quick mode skips the slow package installations.
        const packages = quick ? [PACKAGE] : [...(await packagesOfOs()), ...adds];
        const flat = await measure('flat', () => buildFlat(stage, copy, packages, quick ? '' : stage.id));
        steps.push({ name, family, flat });
      }
      return findings(steps, copy.images.size);
    } finally {
      await stage.close();
    }
  },
};

async function buildFlat(
  stage: Stage,
  copy: WorkspaceCopy,
  packages: readonly string[],
  salt: string,
): Promise<string[]> {
  const tags: string[] = [];
  for (const name of ['haproxy', 'webapp']) {
    const all = name === 'haproxy' ? [...packages, name] : packages;
    const dockerfile = flatDockerfile(copy.images.get(name) ?? name, all, salt);
    tags.push(await stage.image(`flat-${name}`, dockerfile));
  }
  return tags;
}

function findings(steps: readonly Step[], images: number): Findings {
  const mb = (bytes: number) => rounded(bytes / MB);
  return {
    tables: [
      {
        title: 'Building',
        columns: ['', `all ${images} images, s`, 'new, MB', 'two flat images, s', 'new, MB'],
        rows: steps.map(({ name, family, flat }) => [
          name,
          rounded(family.seconds),
          mb(family.newBytes),
          rounded(flat.seconds),
          mb(flat.newBytes),
        ]),
        note: 'One run each, with cumulative changes and the Debian image already present. "New" is the uncompressed size that a host with the previous row\'s images must pull. Only the first time includes bundling Rollcall\'s code, because the flat Dockerfiles copy it from the images.',
      },
      {
        title: 'Stored',
        columns: ['', 'images', 'sum of their sizes, MB', 'stored, MB'],
        rows: (['family', 'flat'] as const).flatMap((way) =>
          steps.slice(0, 1).map(
            ({
              [way]: {
                snapshot: { tags, sum, bytes },
              },
            }) => [way === 'family' ? "Rollcall's" : 'flat Dockerfiles', tags.length, mb(sum), mb(bytes)],
          ),
        ),
        note: 'A shared layer is stored once. Both figures include Debian.',
      },
    ],
    plots: [],
  };
}
