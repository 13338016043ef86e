import type { TemplateError } from '@rollcall/templating';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { server } from '../examples.ts';
import { WEB_ALONE } from '../haproxy/backends-and-ports.ts';
import { FINGERPRINT_VARIABLE } from '../haproxy/output.ts';
import type { Server } from '../server.ts';
import {
  addArguments,
  type ConfigurationValues,
  exampleValues,
  makeConfiguration,
  renderConfiguration,
} from './render.ts';
import { builtInTemplate as builtIn } from './templates.ts';

const values = (more: Partial<ConfigurationValues> = {}): ConfigurationValues => ({
  servers: [server('s1'), server('s2', { mode: 'maint' })],
  sections: WEB_ALONE,
  adminPort: null,
  hardStopSeconds: 60,
  ...more,
});
const lines = (text: string) => text.split('\n').map((line) => line.trim());
const own = (text: string) => ({ file: '/etc/own.hbs', text });

describe('the built-in template', () => {
  it('has a line for each server', () => {
    const servers = lines(renderConfiguration(builtIn, values())).filter((line) =>
      /^server .* check /.test(line),
    );
    expect(servers).toEqual([
      expect.stringMatching(/^server s1 10\.0\.0\.1:3000 check .* weight 100 cookie s1$/),
      expect.stringMatching(/^server s2 10\.0\.0\.2:3000 check .* weight 100 cookie s2 disabled$/),
    ]);
  });
  it('has no server line without servers', () => {
    expect(lines(renderConfiguration(builtIn, values({ servers: [] })))).not.toContainEqual(
      expect.stringMatching(/^server .* check /),
    );
  });
  it('opens the runtime API by TCP only with an admin port', () => {
    expect(renderConfiguration(builtIn, values())).not.toContain('stats socket');
    expect(renderConfiguration(builtIn, values({ adminPort: 9999 }))).toContain(
      'stats socket ipv4@0.0.0.0:9999 level admin',
    );
  });
  it('listens on IPv6 alongside IPv4, if IPv6 is available', () => {
    const sections = new Set(['web', 'tcp:db', '*:5432']);
    const binds = (ipv6: boolean) =>
      lines(renderConfiguration(builtIn, values({ sections, ipv6 }))).filter((line) =>
        /^bind [*:]/.test(line),
      );
    expect(binds(false)).toEqual(['bind *:80', 'bind *:5432', 'bind *:1936']);
    expect(binds(true).filter((line) => !binds(false).includes(line))).toEqual([
      'bind :::80 v6only',
      'bind :::5432 v6only',
      'bind :::1936 v6only',
    ]);
  });
  it('enables HTTPS only if it can respond to ACME challenges, and HTTP/3 only on request', () => {
    const bindsOf = (more: Partial<ConfigurationValues>) =>
      lines(renderConfiguration(builtIn, values({ ipv6: false, ...more }))).flatMap(
        (line) => /^bind (\S+) ssl .*(alpn \S+)$/.exec(line)?.slice(1).join(' ') ?? [],
      );
    expect(bindsOf({ http3Port: 443 })).toEqual([]);
    expect(bindsOf({ acmeThumbprint: 'x' })).toEqual(['*:443 alpn h2,http/1.1']);
    expect(bindsOf({ acmeThumbprint: 'x', http3Port: 8443 })).toEqual([
      '*:443 alpn h2,http/1.1',
      'quic4@:443 alpn h3',
    ]);
  });
  it('retries only idempotent requests', () => {
    expect(lines(renderConfiguration(builtIn, values()))).toEqual(
      expect.arrayContaining([
        'acl idempotent method GET HEAD OPTIONS TRACE PUT DELETE',
        'http-request disable-l7-retry unless idempotent',
      ]),
    );
  });
});

describe('a server that is added while HAProxy runs', () => {
  const { servers: _, sections: __, ...settings } = values();
  const added = (text: string, one = server('s1')) => addArguments(one, own(text), settings);

  it('has the options of its line in the file', () => {
    const [line] = lines(renderConfiguration(builtIn, values())).filter((each) =>
      each.startsWith('server s1 '),
    );
    expect(`server s1 ${addArguments(server('s1'), builtIn, settings)}`).toBe(line);
  });
  it('has no option for maintenance, as it starts in maintenance', () => {
    expect(addArguments(server('s1', { mode: 'maint' }), builtIn, settings)).toBe(
      addArguments(server('s1'), builtIn, settings),
    );
  });
  it('writes IPv6 addresses in brackets, and has no cookie by TCP', () => {
    const one = server('s1', { address: 'fd00::1', backend: 'tcp:db' });
    const words = addArguments(one, builtIn, settings);
    expect(words).toMatch(/^\[fd00::1\]:3000 /);
    expect(words).not.toContain('cookie');
  });
  it('has the options of the default-server lines that apply, then those of its own line', () => {
    const template = `defaults one
  default-server maxconn 7
defaults two from one
  default-server slowstart 5s
backend other from one
  default-server maxconn 1
backend web from two
  default-server ssl  verify none # for now
  {{#each servers}}
  server {{name}} {{place}} check
  {{/each}}
  default-server maxconn 9
`;
    expect(added(template)).toBe('10.0.0.1:3000 maxconn 7 slowstart 5s ssl verify none check');
  });
  it('has the usual options when the template gives it another name', () => {
    expect(added('backend web\n{{#each servers}}server a-{{name}} {{place}}\n{{/each}}')).toMatch(
      /^10\.0\.0\.1:3000 check /,
    );
  });
});

describe('the fingerprint', () => {
  const fingerprint = (
    template: Parameters<typeof makeConfiguration>[0],
    more?: Partial<ConfigurationValues>,
  ) => makeConfiguration(template, values(more)).fingerprint;

  it('is in the text', () => {
    const made = makeConfiguration(builtIn, values());
    expect(lines(made.text)).toContain(`set-var ${FINGERPRINT_VARIABLE} str(${made.fingerprint}/web)`);
  });
  it('does not depend on the servers', () => {
    expect(fingerprint(builtIn, { servers: [] })).toBe(fingerprint(builtIn));
  });
  it('changes with a setting or the template', () => {
    expect(fingerprint(builtIn, { adminPort: 9999 })).not.toBe(fingerprint(builtIn));
    expect(fingerprint(own(`${builtIn.text}# own\n`))).not.toBe(fingerprint(builtIn));
  });
  it('changes with the servers where a template uses them outside of server lines', () => {
    const template = own('backend web\n{{> servers}}\n{{#each servers}}# {{name}}\n{{/each}}');
    expect(fingerprint(template, { servers: [] })).not.toBe(fingerprint(template));
  });
});

describe('services and TCP ports', () => {
  const several = values({
    servers: [
      server('s1'),
      server('s2', { backend: 'shop' }),
      server('s3', { backend: 'tcp:db' }),
      server('s4', { backend: 'gone' }),
    ],
    sections: new Set(['web', 'shop', 'tcp:db', '*:5432']),
  });
  const { text, backendsAndPorts } = makeConfiguration(builtIn, several);
  /** The lines of a section of the file. */
  const section = (head: string) =>
    lines(`${text}\n\n`.slice(text.indexOf(`\n${head}`)).split(/\n\n/)[0] ?? '').filter(
      (line) => line !== '',
    );

  it('the built-in template has a backend or a frontend for each, with its own servers', () => {
    expect(backendsAndPorts).toEqual(several.sections);
    expect(section('backend web from http').at(-1)).toMatch(/^server s1 .* cookie s1$/);
    expect(section('backend shop from http').at(-1)).toMatch(/^server s2 .* cookie s2$/);
    expect(section('backend shop from http')).toContain('cookie ROLLCALL_shop insert indirect httponly');
    expect(section('frontend tcp-5432 from tcp')).toContain('bind *:5432');
    expect(text).not.toContain('server s4 ');
  });
  it('a backend by TCP has no cookies', () => {
    expect(section('backend tcp:db from tcp').join()).not.toContain('cookie');
  });
  it('the configuration has a variable that lists them', () => {
    expect(text).toMatch(/str\([0-9a-f]{16}\/\*:5432\/shop\/tcp:db\/web\)/);
  });
  it('a template may lack some of them', () => {
    const one = own('backend web\n{{> servers}}\nbackend shop\n  server own 192.0.2.1:80\n');
    const made = makeConfiguration(one, several);
    expect(made.backendsAndPorts).toEqual(new Set(['web']));
    expect(made.fingerprint).toBe(makeConfiguration(one, values()).fingerprint);
    expect(made.text).not.toContain('server s2 ');
  });
});

it.each([
  ['a variable that is not there', 'backend web\n{{nme}}', 'UNKNOWN_VARIABLE'],
  ['a partial that is not there', 'backend web\n{{> nme}}', 'UNKNOWN_PARTIAL'],
  ['no place for servers', 'frontend web\n', 'BACKEND_MISSING'],
])('rejects a template with %s', (_, text, code) => {
  expect(() => makeConfiguration(own(text), values())).toThrow(expect.objectContaining({ code }));
});

it('adds a final newline if the template has none', () => {
  expect(renderConfiguration(own(builtIn.text.trimEnd()), values())).toMatch(/\S\n$/);
});

it('the name of a template cannot add a line', () => {
  const { text } = makeConfiguration({ file: '/a\nglobal', text: 'backend web\n' }, values());
  expect(lines(text).filter((line) => line === 'global')).toHaveLength(1);
});

it('no value of a server can add a line', () => {
  const word = fc.string({
    unit: fc.oneof(
      { weight: 30, arbitrary: fc.constantFrom(...'a1. #"\\é😀\u2028') },
      fc.constantFrom(...'\n\r\0'),
    ),
    minLength: 1,
  });
  const template = own('backend web\n{{> servers}}\n');
  const render = (one: Server) =>
    renderConfiguration(template, values({ servers: [one] })).split('\n').length;
  const expected = render(server('s1'));
  let rendered = 0;
  fc.assert(
    fc.property(word, word, (name, address) => {
      try {
        const lines = render(server('s1', { name, address }));
        rendered += 1;
        return lines === expected;
      } catch (error) {
        return (error as TemplateError).code === 'VALUE_REFUSED';
      }
    }),
  );
  expect(rendered).toBeGreaterThan(50);
  expect(rendered).toBeLessThan(95);
});

it('the example values fit the built-in template', () => {
  expect(renderConfiguration(builtIn, exampleValues)).toContain('server s1 172.18.0.3:3000');
});
