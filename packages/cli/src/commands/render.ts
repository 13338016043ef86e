import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { CliError, DEFAULT_SERVICE, serviceVariable } from '@rollcall/deploy';
import type { ConfigurationValues, TemplateSource } from '@rollcall/haproxy-handler';
import { isNodeName, type Route, tcpPortOf } from '@rollcall/membership';
import { filePath, port } from '../options/common-options.ts';
import { flag, pairs } from '../options/options.ts';
import { defineCommand } from './command.ts';

export const render = defineCommand({
  usage: 'render',
  summary: "Print a balancer's haproxy.cfg, without an engine",
  details: [
    'Use this to develop a custom template. Errors, such as an unknown variable, are reported with their file' +
      ' and line. To validate the result, pipe it to `docker exec -i rollcall-ha haproxy -c -f /dev/stdin`.',
  ],
  options: {
    template: filePath({ description: 'Template to render', defaultText: 'the built-in template' }),
    'print-template': flag({ description: 'Print the built-in template instead of rendering it' }),
    node: pairs({
      description: 'Add a node',
      placeholder: '[SERVICE/]NAME=ADDRESS:PORT',
      defaultText: 'example nodes, unless --tcp is given',
    }),
    tcp: pairs({ description: 'Add a TCP service', placeholder: 'SERVICE=PORT' }),
    'admin-port': port({
      description: "TCP port of HAProxy's runtime API, as in ROLLCALL_ADMIN_PORT",
      defaultText: 'off',
    }),
  },
  examples: [
    ['Start a custom template from the built-in one', 'rollcall render --print-template > my.cfg.hbs'],
    ['Render it with one node', 'rollcall render --template my.cfg.hbs --node s1=10.0.0.7:3000'],
    ['Render a TCP service', 'rollcall render --tcp db=5432 --node db/db1=10.0.0.8:5432'],
  ],
  locks: false,
  async run({ template, 'print-template': isTemplate, node, tcp, 'admin-port': adminPort }, { stdout }) {
    const { builtInTemplate, exampleValues, renderConfiguration } = await import('@rollcall/haproxy-handler');
    if (isTemplate) {
      if (template ?? node ?? tcp ?? adminPort) {
        throw new CliError('USAGE', '--print-template cannot be combined with other options');
      }
      stdout.write(builtInTemplate.text);
      return;
    }
    const given = node || tcp ? await valuesFor(node ?? {}, tcp ?? {}) : {};
    try {
      const source = template === undefined ? builtInTemplate : await readTemplate(template);
      stdout.write(renderConfiguration(source, { ...exampleValues, ...given, adminPort: adminPort ?? null }));
    } catch (error) {
      if (error instanceof CliError || !isCoded(error)) throw error;
      throw new CliError('TEMPLATE_REFUSED', error.message, { cause: error });
    }
  },
});

/** Errors of the handler and the templating package have a code. Any other error is a bug. */
function isCoded(error: unknown): error is Error {
  return error instanceof Error && 'code' in error;
}

async function readTemplate(file: string): Promise<TemplateSource> {
  const { templateFrom } = await import('@rollcall/haproxy-handler');
  const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
    throw new CliError('USAGE', `the template ${file} cannot be read (${error.code})`, { cause: error });
  });
  return templateFrom(file, bytes);
}

/** The servers, and the sections that their services need. */
async function valuesFor(
  nodes: Readonly<Record<string, string>>,
  tcp: Readonly<Record<string, string>>,
): Promise<Pick<ConfigurationValues, 'servers' | 'sections'>> {
  const { backendFor, sectionsFor } = await import('@rollcall/haproxy-handler');
  const servers = Object.entries(nodes).map(parseNode);
  const routes = new Map(Object.entries(tcp).map(parseRoute));
  const services = new Set([DEFAULT_SERVICE, ...routes.keys(), ...servers.map(({ service }) => service)]);
  const backendOf = (service: string) => {
    const route = routes.get(service);
    const claims = route === undefined ? [] : [{ route, since: 0 }];
    return { backend: backendFor(service, claims), claims };
  };
  return {
    servers: servers.map(({ service, ...server }) => {
      const { backend } = backendOf(service);
      return { ...server, backend, weight: 100, mode: 'ready' };
    }),
    sections: new Set([...services].flatMap((service) => sectionsFor(backendOf(service), []))),
  };
}

function parseNode([fullName, value]: [string, string]) {
  const [, service = DEFAULT_SERVICE, name = ''] = /^(?:(.*)\/)?(.*)$/.exec(fullName) ?? [];
  const [, address = '', port = ''] = /^\[?(.+?)\]?:(\d{1,5})$/.exec(value) ?? [];
  const isPort = Number(port) >= 1 && Number(port) <= 65_535;
  if (isServiceName(service) && isNodeName(name) && isIP(address) !== 0 && isPort) {
    return { service, name, address, port: Number(port) };
  }
  throw new CliError(
    'USAGE',
    `--node "${fullName}=${value}" is not allowed; it must be NAME=ADDRESS:PORT or SERVICE/NAME=ADDRESS:PORT, with an ` +
      'IP address (IPv6 in brackets)',
  );
}

function parseRoute([service, port]: [string, string]): [service: string, route: Route] {
  const route = `tcp:${port}`;
  if (isServiceName(service) && tcpPortOf(route) !== undefined) return [service, route];
  throw new CliError(
    'USAGE',
    `--tcp "${service}=${port}" is not allowed; it must be SERVICE=PORT, with a port from 1 to 65535`,
  );
}

function isServiceName(text: string): boolean {
  return serviceVariable.parse(text) !== undefined;
}
