import fc from 'fast-check';
import { expect, it } from 'vitest';
import { exposedPorts, variablesOf } from './image-config.ts';
import { namesRegistry, repositoryName, withTag } from './image-name.ts';

it('separates the registry, the repository and the tag of an image name', () => {
  const registry = fc.constantFrom('', 'localhost/', 'ghcr.io/', 'registry:5000/');
  const path = fc.stringMatching(/^[a-z]{1,6}(\/[a-z][a-z0-9._-]{0,8}){0,2}$/);
  const tag = fc.option(fc.stringMatching(/^\w[\w.-]{0,10}$/));
  const property = fc.property(registry, path, tag, (host, repository, version) => {
    const name = `${host}${repository}${version === null ? '' : `:${version}`}`;
    expect(namesRegistry(name)).toBe(host !== '');
    expect(withTag(name)).toBe(`${host}${repository}:${version ?? 'latest'}`);
    expect(repositoryName(`${name}@sha256:${'a'.repeat(64)}`)).toBe(host + repository);
    expect(repositoryName(`docker.io/library/${repository}`)).toBe(repository);
  });
  fc.assert(property);
});

it("reads an image's variables, whatever their values contain", () => {
  const value = fc.string({ unit: fc.constantFrom('=', 'a', ' ', '\n', '"') });
  const property = fc.property(fc.dictionary(fc.stringMatching(/^[A-Z_]{1,8}$/), value), (variables) => {
    const Env = Object.entries(variables).map((entry) => entry.join('='));
    expect(variablesOf({ Env })).toEqual(variables);
  });
  fc.assert(property);
});

it("reads an image's TCP ports in ascending order", () => {
  const entry = fc.tuple(fc.integer({ min: 1, max: 65_535 }), fc.constantFrom('', '/tcp', '/udp'));
  const property = fc.property(fc.uniqueArray(entry, { selector: ([port]) => port }), (entries) => {
    const ExposedPorts = Object.fromEntries(entries.map((each) => [each.join(''), {}]));
    const tcp = entries.filter(([, protocol]) => protocol !== '/udp').map(([port]) => port);
    expect(exposedPorts({ ExposedPorts })).toEqual(tcp.sort((a, b) => a - b));
  });
  fc.assert(property);
});
