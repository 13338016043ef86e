/** Explains the choices of `init`, and warns about their consequences. */

import { basename, join, relative } from 'node:path';
import { msg, NO_PORT, suggest, type Text } from '@rollcall/deploy';
import { type Choices, type NodeChoice, UNKNOWN_PORT, whyNotBehind } from './choose-nodes.ts';
import { closedRouteWarning, staysPublic } from './close-ports.ts';
import { DUMPED, ONE_OFF } from './known.ts';
import { isApp, isProxy, whyInFront } from './service-kind.ts';
import { calledPorts, mainMapping, restrictedAddress, tcpRoute } from './service-port.ts';
import type { Service } from './services.ts';

export function explanations({ main, front, nodes, reasons }: Choices, all: readonly Service[]): Text[] {
  const lines = [...reasons].map(([{ name }, reason]): Text => {
    const line = `${name} stays a plain container, because ${reason}.`;
    if (reason !== UNKNOWN_PORT) return line;
    return msg`${line} For zero downtime, run ${suggest(`init --service ${name} --port PORT`)}, with ${NO_PORT} for a worker.`;
  });
  const plain = all.filter((each) => !each.isNode && !nodes.some(({ service }) => service === each));
  for (const service of plain) {
    const open = service.mappings.filter((each) => staysPublic(each, service, front, all));
    const ports = [...new Set(open.map((each) => each.published || each.target))].join(', ');
    if (ports)
      lines.push(`Clients reach ${service.name} directly on ${ports}, so replacing it interrupts them.`);
  }
  if (front && isProxy(front) && whyInFront(front)) {
    const command = suggest('init --service APP --route HOST --https');
    lines.push(
      msg`To let Rollcall handle HTTPS and routing instead, remove ${front.name} and run ${command}.`,
    );
  }
  if (main && !main.isNode && isProxy(main) && all.some((each) => each !== main && isApp(each, all))) {
    lines.push(
      `${main.name} keeps its configuration and runs behind Rollcall's balancer, which takes over the public port. It ` +
        "finds the client's address and scheme in X-Forwarded-For and X-Forwarded-Proto. If it only forwards requests, " +
        'you can remove it and move its route to your app.',
    );
  }
  if (!main && !front)
    lines.push(
      msg`No service looks like a web app, so none has a route. To add one, run ${suggest('init --service NAME')}.`,
    );
  for (const each of plain.filter(
    (each) => !reasons.has(each) && isApp(each, all) && !whyNotBehind(each, all),
  )) {
    if (calledPorts(each, all.filter(isProxy)).length > 0 || (each.build && !ONE_OFF.test(each.name)))
      lines.push(
        msg`${each.name} stays a plain container. For zero downtime, run ${suggest(`init --service ${each.name}`)}.`,
      );
  }
  // Such a file expects a proxy on the host, which the balancer replaces.
  const siblings =
    main && restrictedAddress(main)
      ? plain.filter((each) => isApp(each, all) && restrictedAddress(each))
      : [];
  for (const { name } of siblings)
    lines.push(
      msg`Clients cannot reach ${name}. If they should, run ${suggest(`init --service ${name} --route HOST/PATH`)}.`,
    );
  return lines;
}

/** @param needsCheck it is the main service, and `init` knows no path for its health check */
export function nodeWarnings({ service, route, port }: NodeChoice, needsCheck: boolean): Text[] {
  const { name, mappings, isNode, healthcheck } = service;
  if (isNode) return [];
  const [address, closed] = [restrictedAddress(service), route ? undefined : tcpRoute(service)];
  const routed = closed ? mainMapping(service)?.written.target : route && port;
  const lost = new Set(mappings.map(({ written }) => written.target).filter((target) => target !== routed));
  return [
    port === undefined &&
      msg`The port of ${name} is unknown. Unless its base image exposes one, run ${suggest(`init --service ${name} --port PORT`)}.`,
    lost.size > 0 && `Only \`docker compose up\` publishes port ${[...lost].join(', ')} of ${name}.`,
    // Servers such as gunicorn open their port before they load the app, so a broken release passes the default check.
    needsCheck &&
      port !== NO_PORT &&
      !healthcheck &&
      `Unless its image has a health check, ${name} receives requests as soon as its port is open. Set x-rollcall.check to a path such as /health.`,
    closed && closedRouteWarning(name, closed),
    address &&
      route &&
      `${name} was published only on ${address}. On a server, its route ${route} is public.`,
  ].flatMap((each) => each || []);
}

export function leakWarnings(services: readonly Service[], directory: string): string[] {
  const files = new Set(services.flatMap(({ dockerfile }) => dockerfile?.leakedEnvFiles ?? []));
  return [...files].map((file) => {
    const [envFile, ignoreFile] = [file, join(file, '../.dockerignore')].map((each) =>
      relative(directory, each),
    );
    return `The build copies ${envFile} into the image, with any secrets in it. Add the line ${basename(file)} to ${ignoreFile}.`;
  });
}

export function backupHint(services: readonly Service[]): string[] {
  const entries = services.flatMap(({ name, baseImage, isEnabled }) =>
    DUMPED.flatMap(([image, kind]) => (isEnabled && image.test(baseImage) ? `${name}: ${kind}` : [])),
  );
  if (entries.length === 0) return [];
  return [
    `To back up your database, add x-rollcall.backup with a repository, a password and \`services: { ${entries.join(', ')} }\`.`,
  ];
}

export function storageNote(service: Service): string[] {
  const { name, build, isNode, mounts } = service;
  if (
    !build ||
    isProxy(service) ||
    isNode ||
    mounts.some(({ path, isReadOnly }) => !isReadOnly && path !== build.context)
  )
    return [];
  return [
    `${name} has no volume, so the files that it writes do not survive a deploy. Add one for SQLite or uploads.`,
  ];
}
