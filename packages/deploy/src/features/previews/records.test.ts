import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { FoundContainer } from '../../model/container.ts';
import { isClusterName } from '../../model/names.ts';
import { parsePreviewName, previewId } from './name.ts';
import { clusterKind, expiredPreviews, PREVIEW_LABEL } from './records.ts';

const name = 'shop--pr-1';
const record = (app: string, preview: string, expiresAt: number | null) => ({
  ...previewId(app, preview),
  expiresAt,
  volume: '',
});
const node = (labels = {}) => ({ role: 'backend', spec: { labels } }) as FoundContainer;
const [balancer, labeled] = [{ role: 'balancer' } as FoundContainer, node({ [PREVIEW_LABEL]: name })];

it.each([
  ['nothing', 'absent', [], false],
  ['a failed first deploy', 'preview', [balancer], true],
  ['a preview whose record was pruned', 'preview', [balancer, labeled], false],
  ['an app with the same name', 'app', [balancer, node()], false],
  ['an app that has only a balancer', 'app', [balancer], false],
  ['a preview with a service that was added otherwise', 'app', [labeled, node()], true],
  ['an unreadable container', 'app', [{ role: 'backend' } as FoundContainer], true],
])('takes %s for: %s', (_, kind, containers, hasRecord) => {
  expect(clusterKind({ name, containers, all: [] }, hasRecord ? [record('shop', 'pr-1', 0)] : [])).toBe(kind);
});

it("expires only the app's own previews, and none that was renewed", () => {
  const records = [
    ...[record('shop', 'old', 1), record('shop', 'old', 2), record('blog', 'old', 1)],
    ...[record('shop', 'renewed', 1), record('shop', 'renewed', 9), record('shop', 'kept', null)],
  ];
  expect(expiredPreviews(records, 'shop', 5).map(({ cluster }) => cluster)).toEqual(['shop--old']);
});

it.each(['', ' ', 'pr-', 'a--b', 'feature/cart', 'a.b', 'x'.repeat(41)])('rejects the name %j', (text) => {
  expect(parsePreviewName(text)).toBeUndefined();
});

it('gives every preview a valid cluster of its own', () => {
  const names = fc.stringMatching(/^[a-z0-9]{1,19}-[a-z0-9]{1,19}$/);
  fc.assert(
    fc.property(names, names, (app, preview) => {
      expect(parsePreviewName(` ${preview.toUpperCase()}\r\n`)).toBe(preview);
      const clusters = [preview, `${preview}x`].map((each) => previewId(app, each).cluster);
      expect(new Set([app, ...clusters.filter(isClusterName)]).size).toBe(3);
    }),
  );
});
