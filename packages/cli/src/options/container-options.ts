/** The options of `docker run` for a container's command, user, file systems, privileges and log. */

import { isIP } from 'node:net';
import { posix } from 'node:path';
import type { Entry, Ulimit } from '@rollcall/deploy';
import { list, onOrOff, optionalFlag, pairs, repeated, single, trailingWords } from './options.ts';

function parseHostName(text: string): string | undefined {
  return /^\w[\w.-]{0,252}$/.test(text) ? text.toLowerCase() : undefined;
}

/** HOST:ADDRESS or HOST=ADDRESS. An IPv6 address may be in brackets. */
export function parseExtraHost(text: string): Entry<string> | undefined {
  const [, name = '', bracketed, plain] = /^([^:=]+)[:=](?:\[(.+)\]|(.+))$/.exec(text) ?? [];
  const [host, address = ''] = [parseHostName(name), bracketed ?? plain];
  return host && (isIP(address) !== 0 || plain === 'host-gateway') ? [host, address] : undefined;
}

function parseMountPath(text: string): string | undefined {
  const path = posix.normalize(text).replace(/\/$/, '');
  return /^\/[^:]+$/.test(path) ? path : undefined;
}

/** PATH or PATH:OPTIONS. The engine validates the names of the mount options. */
export function parseTmpfs(text: string): Entry<string> | undefined {
  const [, given = '', options = ''] = /^([^:]+)(?::(\S*))?$/.exec(text) ?? [];
  const path = parseMountPath(given);
  return path === undefined ? undefined : [path, options];
}

/** In any case and with or without CAP_, as in Docker. The engine knows which capabilities its kernel has. */
export function parseCapability(text: string): string | undefined {
  return /^(?:CAP_)?([A-Z][A-Z_]{1,39})$/.exec(text.toUpperCase())?.[1];
}

/** The resources of setrlimit(2) that Docker accepts. */
const ULIMITS =
  'core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack'.split(
    ' ',
  );
const UNLIMITED = -1;

/** NAME=LIMIT or NAME=SOFT:HARD. */
export function parseUlimit(text: string): Entry<Ulimit> | undefined {
  const [, name = '', first, second = first] = /^(\w+)=(-1|\d{1,15})(?::(-1|\d{1,15}))?$/.exec(text) ?? [];
  const [soft, hard] = [Number(first), Number(second)];
  const isOrdered = hard === UNLIMITED || (soft !== UNLIMITED && soft <= hard);
  return ULIMITS.includes(name) && isOrdered ? [name, { soft, hard }] : undefined;
}

function capabilities(description: string) {
  return list(
    single({
      description,
      placeholder: 'NAME',
      allowed: 'a Linux capability, such as NET_ADMIN, or ALL',
      read: parseCapability,
    }),
  );
}

export const containerOptions = {
  command: trailingWords({ description: "Command that replaces the image's CMD" }),
  'command-rm': optionalFlag({ description: "Use the image's CMD again" }),
  entrypoint: single({
    description: 'Override the image\'s ENTRYPOINT and discard its CMD; "" for none',
    placeholder: 'PROGRAM',
    allowed: 'one program, such as /bin/sh; its arguments go after --',
    read: (text) => (/\s/.test(text) && !/^\.{0,2}\/(?!.*\s-)/.test(text) ? undefined : text),
  }),
  'entrypoint-rm': optionalFlag({ description: "Use the image's ENTRYPOINT again" }),
  user: single({
    description: 'Run as this user, by name or ID',
    placeholder: 'USER[:GROUP]',
    alias: 'u',
    allowed: 'USER or USER:GROUP, such as www-data or 1000:1000',
    read: (text) => (/^\w[\w.$-]{0,63}(:\w[\w.$-]{0,63})?$/.test(text) ? text : undefined),
  }),
  'user-rm': optionalFlag({ description: "Use the image's USER again" }),
  'shm-size': single({
    description: "Size of /dev/shm, such as 256m; 0 for the engine's default",
    placeholder: 'SIZE',
    allowed: "a number followed by b, k, m or g, such as 256m, or 0 for the engine's default",
    read: parseBytes,
  }),
  'add-host': repeated(
    single({
      description: 'Add an entry to /etc/hosts',
      placeholder: 'HOST:ADDRESS',
      allowed: 'HOST:ADDRESS, with an IP address or host-gateway',
      read: parseExtraHost,
    }),
  ),
  'add-host-rm': list(
    single({
      description: 'Remove an entry from /etc/hosts',
      placeholder: 'HOST',
      allowed: 'a host name',
      read: parseHostName,
    }),
  ),
  tmpfs: repeated(
    single({
      description: 'Mount a tmpfs',
      placeholder: 'PATH[:OPTIONS]',
      allowed: 'an absolute path other than /, optionally with mount options, such as /tmp:size=64m',
      read: parseTmpfs,
    }),
  ),
  'tmpfs-rm': repeated(
    single({
      description: 'Remove a tmpfs',
      placeholder: 'PATH',
      allowed: 'an absolute path',
      read: parseMountPath,
    }),
  ),
  'read-only': onOrOff({
    description: 'Make the root file system read-only',
  }),
  'cap-add': capabilities('Add a Linux capability'),
  'cap-drop': capabilities('Drop a Linux capability, or ALL'),
  'cap-rm': capabilities('Revert a --cap-add or --cap-drop'),
  ulimit: repeated(
    single({
      description: 'Set a resource limit',
      placeholder: 'NAME=SOFT[:HARD]',
      allowed: `NAME=LIMIT or NAME=SOFT:HARD, with SOFT at most HARD, -1 for unlimited, and one of ${ULIMITS.join(', ')}`,
      read: parseUlimit,
    }),
  ),
  'ulimit-rm': list(
    single({
      description: 'Remove a resource limit',
      placeholder: 'NAME',
      allowed: `one of ${ULIMITS.join(', ')}`,
      read: (text) => ULIMITS.find((name) => name === text),
    }),
  ),
  'log-opt': pairs({ description: 'Set a log driver option' }),
  'log-opt-rm': list(
    single({
      description: 'Remove a log driver option',
      placeholder: 'NAME',
      allowed: 'the name of a log option, without a value',
      read: (text) => (/^[^\s=]+$/.test(text) ? text : undefined),
    }),
  ),
};

/** Parses a size with Docker's binary units, such as 512m or 1.5GiB, into bytes. Returns undefined if it is invalid. */
export function parseBytes(text: string): number | undefined {
  const [, number, unit = 'b'] = /^(\d{1,15}(?:\.\d+)?) ?(?:([kmgt])(?:i?b)?|b)?$/i.exec(text) ?? [];
  const bytes = Math.floor(Number(number) * 1024 ** 'bkmgt'.indexOf(unit.toLowerCase()));
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}
