import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { NodeStatus } from './status.ts';
import { readBefore, StatusFile } from './status-file.ts';

const status = (phase: NodeStatus['phase'], problem?: string): NodeStatus => ({
  node: 's1',
  boot: 'b1',
  role: 'member',
  type: 'member',
  phase,
  members: [],
  services: [],
  ...(problem === undefined ? {} : { problem }),
  roleStatus: null,
});

function paths() {
  const directory = mkdtempSync(join(tmpdir(), 'rollcall-status-'));
  return { status: join(directory, 'status.json'), healthy: join(directory, 'healthy') };
}

describe('the status file', () => {
  it('has the latest status of a burst, which is written once', async () => {
    const files = paths();
    const file = new StatusFile(files, (error) => expect.unreachable(error.message));
    const made: string[] = [];
    for (const phase of ['starting', 'running', 'draining'] as const) {
      file.write(() => {
        made.push(phase);
        return status(phase);
      });
    }
    await file.close();
    expect(made).toEqual(['draining']);
    expect(JSON.parse(readFileSync(files.status, 'utf8'))).toEqual(status('draining'));
  });

  it('has the file `healthy` beside it while there is no problem', async () => {
    const files = paths();
    const file = new StatusFile(files, (error) => expect.unreachable(error.message));
    file.write(() => status('running'));
    await file.close();
    expect(existsSync(files.healthy)).toBe(true);
    file.write(() => status('running', 'something is wrong'));
    await file.close();
    expect(existsSync(files.healthy)).toBe(false);
  });

  it.each<[Partial<NodeStatus>, boolean]>([
    [{}, true],
    [{ phase: 'drained' }, false],
    [{ outOfMemory: { kills: 1, lastAt: '2026-01-01T00:00:00.000Z' } }, false],
  ])('with %j, `healthy` has content: %s', async (more, hasContent) => {
    const files = paths();
    const file = new StatusFile(files, (error) => expect.unreachable(error.message));
    for (const each of [status('running'), { ...status('running'), ...more }]) {
      file.write(() => each);
      await file.close();
    }
    expect(readFileSync(files.healthy, 'utf8') !== '').toBe(hasContent);
  });

  it('reports once that it cannot be written', async () => {
    const errors: Error[] = [];
    const file = new StatusFile(
      { status: '/proc/nowhere/status.json', healthy: '/proc/nowhere/healthy' },
      (error) => errors.push(error),
    );
    file.write(() => status('running'));
    await file.close();
    file.write(() => status('running'));
    await file.close();
    expect(errors).toHaveLength(1);
  });
});

describe('the status of an earlier handler', () => {
  const { status: file } = paths();
  const warn = vi.fn();
  beforeEach(() => warn.mockClear());

  it('does not exist before the first one', () => {
    expect(readBefore(paths().status, { warn })).toBeUndefined();
    expect(warn).not.toHaveBeenCalled();
  });

  it.each([
    ['draining', true],
    ['drained', true],
    ['running', false],
    ['starting', false],
    // The handler was stopped alone, which includes a drain; the node goes on.
    ['stopped', false],
  ])('%s: the node is to be drained again: %s', (phase, isDraining) => {
    writeFileSync(file, JSON.stringify({ node: 's1', phase, roleStatus: { greeted: 3 } }));
    expect(readBefore(file, { warn })).toEqual({ isDraining, roleStatus: { greeted: 3 } });
    expect(warn).not.toHaveBeenCalled();
  });

  it.each(['', 'null', '{', '{"phase":1}'])('is ignored with a warning when it is %j', (text) => {
    writeFileSync(file, text);
    expect(readBefore(file, { warn })).toBeUndefined();
    expect(warn).toHaveBeenCalledOnce();
  });
});
