/** A plain container can use the namespaces or the volumes of another. That peer is fixed when it is created. */
import type { FoundContainer, Spec } from './container.ts';

const FIELDS = ['NetworkMode', 'PidMode', 'IpcMode', 'VolumesFrom'];
const REFERENCE = /^service:([^:]+)/;

export function peerServices({ extras }: Spec): string[] {
  const values = FIELDS.flatMap((field) => extras?.hostConfig?.[field] ?? []);
  return [...new Set(values.flatMap((value) => REFERENCE.exec(String(value))?.[1] ?? []))];
}

/** Maps each service that a spec refers to to the ID of a container, preferably a running one. */
export function choosePeers(spec: Spec, plain: readonly FoundContainer[]): Record<string, string> {
  const candidates = [...plain.filter(({ state }) => state === 'running'), ...plain];
  return Object.fromEntries(
    peerServices(spec).map((service) => [
      service,
      candidates.find((each) => each.service === service)?.id ?? service,
    ]),
  );
}

/** Returns a spec's `hostConfig` with containers in place of services. */
export function hostConfigWith(peers: Readonly<Record<string, string>>, { extras }: Spec): object {
  const resolve = (value: unknown, prefix: string) =>
    String(value).replace(REFERENCE, (_, service) => `${prefix}${peers[service]}`);
  const entries = Object.entries(extras?.hostConfig ?? {}).map(([field, value]) => {
    if (!FIELDS.includes(field)) return [field, value];
    return [
      field,
      Array.isArray(value) ? value.map((each) => resolve(each, '')) : resolve(value, 'container:'),
    ];
  });
  return Object.fromEntries(entries);
}
