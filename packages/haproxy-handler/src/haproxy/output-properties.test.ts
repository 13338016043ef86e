import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseRates } from '../requests/shared-rates.ts';
import {
  alertsIn,
  countStreams,
  parseFingerprint,
  parseNewVersion,
  parseProcesses,
  parseRouteMap,
  parseServerLoads,
  parseServersState,
} from './output.ts';

// The generators follow the real output of HAProxy 3.0 that output.test.ts contains.
const name = fc.stringMatching(/^[A-Za-z0-9][\w.-]{0,20}$/);
const pid = fc.integer({ min: 1, max: 2 ** 22 });

type Row = Readonly<Record<string, string | number>>;

/** Formats a table. The columns are shuffled, because other HAProxy versions may add or move some. */
function tableOf(columns: readonly string[], rows: readonly Row[], separator: string): string {
  const lines = rows.map((row) => columns.map((column) => row[column] ?? '-').join(separator));
  return `# ${[columns.join(separator), ...lines].join('\n')}\n`;
}
const shuffled = (columns: string[]) => fc.shuffledSubarray(columns, { minLength: columns.length });

const ADMIN_STATES = { ready: [0x00, 0x04], maint: [0x01, 0x02, 0x20, 0x09], drain: [0x08, 0x10] };
const server = fc.record({
  name,
  backend: name,
  address: fc.oneof(fc.ipV4(), fc.ipV6()),
  port: fc.integer({ min: 1, max: 65_535 }),
  weight: fc.nat(256),
  mode: fc.constantFrom('ready', 'maint', 'drain'),
  up: fc.boolean(),
  checked: fc.boolean(),
});
const stateColumns = shuffled(
  'be_id be_name srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_check_state srv_fqdn srv_port'.split(
    ' ',
  ),
);
const serversState = fc
  .tuple(fc.array(server, { minLength: 1 }), stateColumns, fc.nat())
  .map(([servers, columns, pick]) => {
    const rows = servers.map((each) => ({
      be_name: each.backend,
      srv_name: each.name,
      srv_addr: each.address,
      srv_port: each.port,
      srv_uweight: each.weight,
      srv_op_state: each.up ? 2 : 0,
      srv_admin_state: ADMIN_STATES[each.mode][pick % ADMIN_STATES[each.mode].length] ?? 0,
      srv_check_state: each.checked ? 6 : 2,
    }));
    return { servers, text: `1\n${tableOf(columns, rows, ' ')}` };
  });

it('parses any "show servers state"', () => {
  fc.assert(
    fc.property(serversState, ({ servers, text }) => {
      expect(parseServersState(text)).toEqual(servers);
    }),
  );
});

it('rejects a truncated "show servers state" or returns only numbers that it has read', () => {
  const outcomes = { accepted: 0, rejected: 0 };
  fc.assert(
    fc.property(serversState, fc.nat(), ({ text }, cut) => {
      let servers: ReturnType<typeof parseServersState>;
      try {
        servers = parseServersState(text.slice(0, cut % text.length));
      } catch (error) {
        outcomes.rejected += 1;
        expect(error).toMatchObject({ code: 'HAPROXY_GARBLED' });
        return;
      }
      outcomes.accepted += 1;
      for (const { port, weight } of servers) expect(port + weight).not.toBeNaN();
    }),
  );
  expect(Math.min(outcomes.accepted, outcomes.rejected)).toBeGreaterThan(10);
});

it('parses any "show stat"', () => {
  const row = fc.record({
    pxname: name,
    svname: name,
    qcur: fc.nat(),
    scur: fc.nat(),
    stot: fc.maxSafeNat(),
  });
  fc.assert(
    fc.property(
      fc.array(row, { minLength: 1 }),
      shuffled(['qcur', 'qmax', 'scur', 'stot']),
      (rows, counters) => {
        const loads = rows.map(
          (each) =>
            [
              `${each.pxname}/${each.svname}`,
              { inFlight: each.qcur + each.scur, requests: each.stot },
            ] as const,
        );
        expect(parseServerLoads(tableOf(['pxname', 'svname', ...counters, 'bin'], rows, ','))).toEqual(
          new Map(loads),
        );
      },
    ),
  );
});

it('parses any "show proc"', () => {
  const line = (id: number, type = 'worker') =>
    `${String(id).padEnd(15)} ${type.padEnd(15)} 0 0d00h00m01s 3.0.11`;
  fc.assert(
    fc.property(pid, fc.option(pid, { nil: undefined }), fc.array(pid), (master, worker, oldWorkers) => {
      const lines = ['#<PID> <type> <reloads> <uptime> <version>', line(master, 'master'), '# workers'];
      if (worker !== undefined) lines.push(line(worker));
      if (oldWorkers.length > 0) lines.push('# old workers', ...oldWorkers.map((id) => line(id)));
      expect(parseProcesses(`${lines.join('\n')}\n# programs\n`)).toEqual({ worker, oldWorkers });
    }),
  );
});

it('parses any fingerprint with its backends and ports', () => {
  const names = fc.array(
    fc.oneof(
      name,
      fc.nat(65_535).map((port) => `*:${port}`),
    ),
    { minLength: 1 },
  );
  fc.assert(
    fc.property(fc.stringMatching(/^[0-9a-f]{16}$/), names, (fingerprint, configured) => {
      const text = `proc.rollcall_fingerprint: type=str value=<${[fingerprint, ...configured].join('/')}>\n`;
      expect(parseFingerprint(text)).toEqual({ fingerprint, configured: new Set(configured) });
    }),
  );
});

it('parses any "show map", "prepare map" and "show table"', () => {
  const entries = fc.array(fc.tuple(fc.stringMatching(/^[!-~]{1,30}$/), name, fc.nat()), { minLength: 1 });
  fc.assert(
    fc.property(entries, fc.nat(), (rows, version) => {
      const map = rows.map(([key, backend]) => `0x55d0c0 ${key} ${backend}\n`).join('');
      const table = rows.map(
        ([key, , rate]) => `0x55d0c0: key=${key} use=0 exp=9 shard=0 http_req_rate(10000)=${rate}\n`,
      );
      expect(parseRouteMap(map)).toEqual(new Map(rows.map(([key, backend]) => [key, backend])));
      expect(parseNewVersion(`New version created: ${version}\n`)).toBe(String(version));
      expect(parseRates(`# table: rates\n${table.join('')}`)).toEqual(
        Object.fromEntries(rows.map(([key, , rate]) => [key, rate])),
      );
    }),
  );
});

it('counts only the streams of clients in any "show sess"', () => {
  const frontends = fc.array(fc.constantFrom('GLOBAL', 'MASTER', 'clients', 'GLOBAL2', 'port:5432'), {
    minLength: 1,
  });
  fc.assert(
    fc.property(frontends, (names) => {
      const text = names
        .map((frontend) => `0x7f10: proto=tcpv4 src=10.0.0.1:1 fe=${frontend} be=web srv=s1\n`)
        .join('');
      expect(countStreams(text)).toBe(names.filter((each) => each !== 'GLOBAL' && each !== 'MASTER').length);
    }),
  );
});

it('extracts the alerts from any startup output', () => {
  const message = fc.stringMatching(/^parsing [ -~]{0,30}[a-z]$/);
  fc.assert(
    fc.property(pid, fc.array(message, { minLength: 1 }), message, (id, alerts, warning) => {
      const lines = [
        `[WARNING]  (${id}) : config : ${warning}.`,
        ...alerts.map((alert) => `[ALERT]    (${id}) : config : ${alert}.`),
        `[ALERT]    (${id}) : config : Fatal errors found in configuration.`,
      ];
      expect(alertsIn(lines.join('\n'))).toBe(alerts.join('; '));
    }),
  );
});
