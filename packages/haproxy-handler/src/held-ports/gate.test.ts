import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Gate, type GateOptions } from './gate.ts';
import { isAlone } from './readiness.ts';

async function options(): Promise<GateOptions> {
  const directory = await mkdtemp(join(tmpdir(), 'gate-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  return {
    held: [{ port: 80, holder: '0.0.0.0:8080' }],
    paths: {
      mark: join(directory, 'mark'),
      othersServe: join(directory, 'others'),
    },
    log: { debug() {}, info() {}, warn: vi.fn(), error() {} },
    now: vi.fn(() => 0),
  };
}

it('opens once nothing is missing, and stays open for a restarted handler', async () => {
  const given = await options();
  const gate = await Gate.prepare(given);
  await gate.openUnless('the members', false);
  expect(gate.openPorts).toEqual([]);
  await gate.openUnless(undefined, false);
  expect(gate.openPorts).toEqual([80]);
  expect((await Gate.prepare(given)).openPorts).toEqual([80]);
});

it('opens after a while even if something is missing, and logs what', async () => {
  const given = await options();
  const gate = await Gate.prepare(given);
  await gate.openUnless('the certificates', false);
  vi.mocked(given.now).mockReturnValue(20_000);
  await gate.openUnless('the certificates', false);
  expect(gate.isOpen).toBe(true);
  expect(given.log.warn).toHaveBeenCalledWith({ missing: 'the certificates' }, expect.any(String));
});

it('stays closed while it is alone and another balancer serves, but not after a restart', async () => {
  const given = await options();
  await writeFile(given.paths.othersServe, '');
  const gate = await Gate.prepare(given);
  await gate.openUnless(undefined, true);
  vi.mocked(given.now).mockReturnValue(600_000);
  await gate.openUnless(undefined, true);
  expect(gate.isOpen).toBe(false);

  const restarted = await Gate.prepare(given);
  await restarted.openUnless(undefined, true);
  expect(restarted.isOpen).toBe(true);
});

it('is alone until one of its servers is a member', () => {
  const [web, balancer] = [{ name: 'web1' }, { name: 'ha' }];
  expect(isAlone([], [balancer])).toBe(true);
  expect(isAlone([web], undefined)).toBe(true);
  expect(isAlone([web], [balancer])).toBe(true);
  expect(isAlone([web], [balancer, web])).toBe(false);
});
