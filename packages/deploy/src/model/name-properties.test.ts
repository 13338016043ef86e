import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isReadOnlyVolume, volumeSource, volumeTarget } from './mounts.ts';
import { isReleaseName, releaseName, shortImage } from './release-name.ts';
import { serverName } from './server-name.ts';

it('splits any volume into its source, target and mode', () => {
  const path = fc.stringMatching(/^(\/(a|ro|a b|a,ro)){1,3}$/);
  const sources = fc.oneof(path, fc.constantFrom('ro', 'data', 'C:\\data'));
  const property = fc.property(
    sources,
    path,
    fc.shuffledSubarray(['ro', 'z', 'nocopy']),
    (source, target, options) => {
      const volume = [source, target, options.join(',')].filter(Boolean).join(':');
      expect([volumeSource(volume), volumeTarget(volume), isReadOnlyVolume(volume)]).toEqual([
        source,
        target,
        options.includes('ro'),
      ]);
    },
  );
  fc.assert(property);
});

it("recognizes a cluster's release names, but not those of a cluster with a similar name", () => {
  const clusters = fc.stringMatching(/^[a-z][\w.-]{0,12}$/);
  const property = fc.property(
    clusters,
    fc.stringMatching(/^[0-9a-f]{64}$/),
    fc.constantFrom('', 'localhost/'),
    (cluster, digest, registry) => {
      const name = registry + releaseName(cluster, digest);
      expect(shortImage(name)).toBe(digest.slice(0, 12));
      expect([isReleaseName(name, cluster), isReleaseName(name, cluster.toUpperCase())]).toEqual([
        true,
        false,
      ]);
    },
  );
  fc.assert(property);
});

it('finds the host in the address of any remote engine', () => {
  const prefix = fc.constantFrom('tcp://', 'ssh://', 'ssh://me@', 'ssh://me@example.org@');
  const suffix = fc.constantFrom('', ':22', '/run/user@1/docker.sock');
  const property = fc.property(
    prefix,
    fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6()),
    suffix,
    (start, host, end) => {
      expect(serverName(`${start}${host.includes(':') ? `[${host}]` : host}${end}`)).toBe(host);
    },
  );
  fc.assert(property);
});
