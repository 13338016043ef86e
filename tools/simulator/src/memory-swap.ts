/** The journaled swap of packages/backup/src/swap, with one action for each file and each change of phase. */
import { type SwapReport, type SwapRequest, swapReport } from '@rollcall/backup';
import type { Action, Files, HostState, MemoryContainer } from './host-state.ts';
import { MemoryFiles } from './memory-files.ts';

/** A command that follows a killed one finds the swap where that has left it. */
const WRITE_MS = 3_000;

type Phase = SwapReport['phase'];
type Write = (files: MemoryFiles) => void;

/** It plans from the journal, so a swap that is started again continues. */
export function swapProgram(host: HostState, container: MemoryContainer, request: SwapRequest): Action[] {
  const writes = planWrites(new MemoryFiles(host, container), request);
  return [
    ...writes.map(
      (write): Action => ({ takesMs: WRITE_MS, run: (now) => write(new MemoryFiles(now, container)) }),
    ),
    { takesMs: 0, run: (now) => report(new MemoryFiles(now, container), request) },
  ];
}

function planWrites(found: MemoryFiles, { action, kept, parts }: SwapRequest): Write[] {
  const phase = phaseOf(found, kept);
  if ((action !== 'apply' && action !== 'revert') || phase === 'reverted') return [];
  const overwrite = (pairs: typeof parts) => [
    ...pairs.flatMap(({ live }) => Object.keys(found.tree(live)).map((name) => remove(live + name))),
    ...pairs.flatMap(({ live, staged }) => copy(filesIn(found, staged), live)),
  ];
  if (action === 'revert' || phase === 'reverting') {
    if (phase === 'keeping') return [remove(`${kept}/keeping`)];
    const old = parts.map((part) => ({ ...part, staged: `${kept}/${phase}/${part.name}` }));
    return [
      enter('reverting', kept),
      ...overwrite(old.filter(({ staged }) => found.exists(staged))),
      enter('reverted', kept),
    ];
  }
  if (phase === 'replaced') return [];
  const keeping = [
    remove(`${kept}/keeping`),
    ...parts.flatMap(({ name, live }) => copy({ '/': '', ...found.tree(live) }, `${kept}/keeping/${name}`)),
    enter('replacing', kept),
  ];
  return [...(phase === 'keeping' ? keeping : []), ...overwrite(parts), enter('replaced', kept)];
}

function remove(path: string): Write {
  return (files) => files.remove(path);
}

function copy(tree: Files, directory: string): Write[] {
  return Object.entries(tree).map(
    ([name, text]) =>
      (files) =>
        files.write(directory + name, text),
  );
}

/** Renames the directory with the old data, which is atomic. */
function enter(phase: Phase, kept: string): Write {
  return (files) => {
    const from = `${kept}/${phaseOf(files, kept)}`;
    for (const write of [remove(from), ...copy(files.tree(from), `${kept}/${phase}`)]) write(files);
  };
}

function phaseOf(files: MemoryFiles, kept: string): Phase {
  return swapReport.entries.phase.options.find((phase) => files.exists(`${kept}/${phase}`)) ?? 'keeping';
}

function filesIn(files: MemoryFiles, directory: string): Files {
  const { '/': _itself, ...tree } = files.tree(directory);
  return tree;
}

function report(files: MemoryFiles, { kept, parts }: SwapRequest): SwapReport {
  const contentOf = (path: string) => {
    if (!files.exists(path)) return 'nothing';
    return Object.keys(filesIn(files, path)).length > 0 ? 'directory' : 'empty directory';
  };
  return {
    phase: phaseOf(files, kept),
    parts: parts.map(({ live, staged }) => ({ live: contentOf(live), staged: contentOf(staged) })),
    hasKept: parts.some(({ name }) => contentOf(`${kept}/replaced/${name}`) === 'directory'),
  };
}
