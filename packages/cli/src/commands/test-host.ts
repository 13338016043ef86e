import type { Host } from '../host.ts';

/** A host for unit tests that records stdout and stderr together. */
export function recordingHost(overrides: Partial<Host> = {}): Host & { text(): string } {
  const chunks: string[] = [];
  const output = { write: (chunk: string) => chunks.push(chunk) };
  return {
    stdout: output,
    stderr: output,
    signal: new AbortController().signal,
    connect: () => Promise.reject(new Error('this test has no engine')),
    text: () => chunks.join(''),
    ...overrides,
  };
}
