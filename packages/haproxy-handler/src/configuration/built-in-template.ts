/// <reference path="./hbs.d.ts" />
import outline from './haproxy.cfg.hbs';
import abortOnClose from './partials/abort-on-close.hbs';
import accessLog from './partials/access-log.hbs';
import acmeChallenge from './partials/acme-challenge.hbs';
import backendChoice from './partials/backend-choice.hbs';
import bufferReturn from './partials/buffer-return.hbs';
import bufferServer from './partials/buffer-server.hbs';
import clientCertificates from './partials/client-certificates.hbs';
import compression from './partials/compression.hbs';
import defaults from './partials/defaults.hbs';
import forwardedHeaders from './partials/forwarded-headers.hbs';
import global from './partials/global.hbs';
import headerSize from './partials/header-size.hbs';
import httpBackend from './partials/http-backend.hbs';
import internalPorts from './partials/internal-ports.hbs';
import listeners from './partials/listeners.hbs';
import logDefaults from './partials/log-defaults.hbs';
import nativeSettings from './partials/native-settings.hbs';
import plainRequests from './partials/plain-requests.hbs';
import rates from './partials/rates.hbs';
import redirectLoops from './partials/redirect-loops.hbs';
import requestChecks from './partials/request-checks.hbs';
import requestRing from './partials/request-ring.hbs';
import routing from './partials/routing.hbs';
import secondHop from './partials/second-hop.hbs';
import secondHopAcl from './partials/second-hop-acl.hbs';
import secondHopDefaults from './partials/second-hop-defaults.hbs';
import serviceNames from './partials/service-names.hbs';
import settings from './partials/settings.hbs';
import smallBodies from './partials/small-bodies.hbs';
import stats from './partials/stats.hbs';
import tcpBackend from './partials/tcp-backend.hbs';
import tcpDefaults from './partials/tcp-defaults.hbs';
import tcpPorts from './partials/tcp-ports.hbs';
import tlsPorts from './partials/tls-ports.hbs';
import trustedProxies from './partials/trusted-proxies.hbs';
import trustedSources from './partials/trusted-sources.hbs';

const PARTIALS: Readonly<Record<string, string>> = {
  'abort-on-close': abortOnClose,
  'access-log': accessLog,
  'acme-challenge': acmeChallenge,
  'backend-choice': backendChoice,
  'buffer-return': bufferReturn,
  'buffer-server': bufferServer,
  'client-certificates': clientCertificates,
  compression,
  defaults,
  'forwarded-headers': forwardedHeaders,
  global,
  'header-size': headerSize,
  'http-backend': httpBackend,
  'internal-ports': internalPorts,
  listeners,
  'log-defaults': logDefaults,
  'native-settings': nativeSettings,
  'plain-requests': plainRequests,
  rates,
  'redirect-loops': redirectLoops,
  'request-checks': requestChecks,
  'request-ring': requestRing,
  routing,
  'second-hop': secondHop,
  'second-hop-acl': secondHopAcl,
  'second-hop-defaults': secondHopDefaults,
  'service-names': serviceNames,
  settings,
  'small-bodies': smallBodies,
  stats,
  'tcp-backend': tcpBackend,
  'tcp-defaults': tcpDefaults,
  'tcp-ports': tcpPorts,
  'tls-ports': tlsPorts,
  'trusted-proxies': trustedProxies,
  'trusted-sources': trustedSources,
};

/** Replaces each line `{{> name}}` with that partial as it is written. `{{> servers}}` is left to the renderer. */
function withPartials(text: string): string {
  return text.replace(/^ *\{\{> ([\w-]+)\}\}\n/gm, (line, name: string) => {
    const partial = PARTIALS[name];
    return partial === undefined ? line : withPartials(partial);
  });
}

/** The built-in template as one text, so that a user's copy is complete and does not depend on the partials' names. */
export const builtInText = withPartials(outline);
