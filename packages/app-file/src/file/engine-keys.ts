/** The Compose keys that Rollcall passes to the engine without interpreting them. */
import * as v from 'valibot';
import {
  boolean,
  integer,
  mapping,
  parseDuration,
  scalar,
  text,
  texts,
  textsByName,
  withoutEmpty,
} from './values.ts';

const number = integer(-1000, Number.MAX_SAFE_INTEGER);

const microseconds = scalar('must be a number of microseconds, or a duration', (value) => {
  const ms = parseDuration(value);
  return /^\d+$/.test(value) ? Number(value) : ms && ms * 1000;
});

/** Compose prints SOURCE[:TARGET[:PERMISSIONS]] before version 2.29. */
const device = v.union([
  v.pipe(
    v.string(),
    v.transform((value) => {
      const [source, target, permissions] = value.split(':');
      return { source, target, permissions };
    }),
  ),
  mapping({ source: text, target: text, permissions: text }),
]);

export const deviceRequests = v.array(
  mapping({ driver: text, count: text, device_ids: texts, capabilities: texts, options: textsByName }),
);

const rates = v.array(mapping({ path: text, rate: number }));

/** Maps a key to its field in the Engine API's `HostConfig`. */
const HOST_FIELDS = {
  annotations: ['Annotations', textsByName],
  cgroup: ['CgroupnsMode', text],
  cgroup_parent: ['CgroupParent', text],
  cpu_count: ['CpuCount', number],
  cpu_percent: ['CpuPercent', number],
  cpu_period: ['CpuPeriod', microseconds],
  cpu_quota: ['CpuQuota', number],
  cpu_rt_period: ['CpuRealtimePeriod', microseconds],
  cpu_rt_runtime: ['CpuRealtimeRuntime', microseconds],
  cpu_shares: ['CpuShares', number],
  cpuset: ['CpusetCpus', text],
  device_cgroup_rules: ['DeviceCgroupRules', texts],
  dns_opt: ['DnsOptions', texts],
  dns_search: ['DnsSearch', texts],
  ipc: ['IpcMode', text],
  isolation: ['Isolation', text],
  mem_swappiness: ['MemorySwappiness', number],
  memswap_limit: ['MemorySwap', number],
  network_mode: ['NetworkMode', text],
  oom_kill_disable: ['OomKillDisable', boolean],
  oom_score_adj: ['OomScoreAdj', number],
  pid: ['PidMode', text],
  runtime: ['Runtime', text],
  storage_opt: ['StorageOpt', textsByName],
  userns_mode: ['UsernsMode', text],
  uts: ['UTSMode', text],
  volume_driver: ['VolumeDriver', text],
} as const;

type HostKey = keyof typeof HOST_FIELDS;
const HOST_KEYS = Object.keys(HOST_FIELDS) as HostKey[];

export const engineKeys = {
  ...(Object.fromEntries(HOST_KEYS.map((key) => [key, HOST_FIELDS[key][1]])) as {
    [Key in HostKey]: (typeof HOST_FIELDS)[Key][1];
  }),
  volumes_from: texts,
  devices: v.array(device),
  gpus: deviceRequests,
  blkio_config: mapping({
    weight: number,
    weight_device: v.array(mapping({ path: text, weight: number })),
    device_read_bps: rates,
    device_read_iops: rates,
    device_write_bps: rates,
    device_write_iops: rates,
  }),
};

type EngineKeys = v.InferOutput<ReturnType<typeof mapping<typeof engineKeys>>>;
type DeviceRequests = v.InferOutput<typeof deviceRequests>;

/** @param reserved the devices under `deploy.resources.reservations` */
export function hostConfig(keys: EngineKeys, reserved: DeviceRequests = []): Record<string, unknown> {
  const { devices = [], gpus = [], blkio_config: io = {} } = keys;
  // A name such as nvidia.com/gpu=all belongs to the Container Device Interface.
  const named = devices.filter(({ source = '' }) => /^[^/]+\/[^/]+=/.test(source));
  const requests: DeviceRequests = [
    ...reserved,
    ...(named.length > 0 ? [{ driver: 'cdi', device_ids: named.map(({ source = '' }) => source) }] : []),
    ...gpus.map((each) => ({ ...each, capabilities: [...(each.capabilities ?? []), 'gpu'] })),
  ];
  const limits = (list: v.InferOutput<typeof rates> = []) =>
    list.map(({ path, rate }) => withoutEmpty({ Path: path, Rate: rate }));
  return withoutEmpty({
    ...Object.fromEntries(HOST_KEYS.map((key) => [HOST_FIELDS[key][0], keys[key]])),
    VolumesFrom: keys.volumes_from?.map((each) => each.replace(/^container:/, '')),
    Devices: devices
      .filter((each) => !named.includes(each))
      .map(({ source = '', target, permissions }) => ({
        PathOnHost: source,
        PathInContainer: target || source,
        CgroupPermissions: permissions || 'rwm',
      })),
    DeviceRequests: requests.map(
      ({ driver, device_ids: ids, count = ids ? '0' : 'all', capabilities, options }) =>
        withoutEmpty({
          Driver: driver,
          Count: count === 'all' ? -1 : Number(count),
          DeviceIDs: ids,
          Capabilities: capabilities && [capabilities],
          Options: options,
        }),
    ),
    BlkioWeight: io.weight,
    BlkioWeightDevice: io.weight_device?.map(({ path, weight }) =>
      withoutEmpty({ Path: path, Weight: weight }),
    ),
    BlkioDeviceReadBps: limits(io.device_read_bps),
    BlkioDeviceReadIOps: limits(io.device_read_iops),
    BlkioDeviceWriteBps: limits(io.device_write_bps),
    BlkioDeviceWriteIOps: limits(io.device_write_iops),
  });
}
