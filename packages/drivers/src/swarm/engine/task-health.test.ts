import { expect, it } from 'vitest';
import { customCheck, taskHealth, taskHealthcheck } from './task-health.ts';

const OWN = { Test: ['CMD', '/opt/rollcall/healthcheck'] };
const CUSTOM = { Test: ['CMD-SHELL', 'test -e ready'], Timeout: 3e9 };

it.for<[ofImage: object, ofFile: object, expected: object | undefined]>([
  [OWN, {}, undefined],
  [CUSTOM, {}, { command: ['/bin/sh', '-c', 'test -e ready'], timeoutMs: 3_000 }],
  [CUSTOM, { test: ['NONE'] }, undefined],
  [OWN, { test: ['CMD', 'check'], timeoutMs: 2_000 }, { command: ['check'], timeoutMs: 2_000 }],
])("with the image's check %j and the file's %j, a task waits for %j", ([ofImage, ofFile, expected]) => {
  const spec = { image: 'shop', env: {}, extras: { healthcheck: ofFile } };
  const Healthcheck = taskHealthcheck(customCheck(spec, { Healthcheck: ofImage }));
  const Spec = { ContainerSpec: { Image: 'shop', Healthcheck } };
  const healthIn = (State: string) => taskHealth({ Spec, Status: { State, Timestamp: '' } });
  expect(healthIn('starting')).toEqual(expected && { ...expected, status: 'starting' });
  expect(healthIn('running')).toEqual(expected && { ...expected, status: 'healthy' });
});
