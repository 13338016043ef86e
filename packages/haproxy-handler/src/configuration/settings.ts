import { settings } from '@rollcall/handler';
import type { Log } from '@rollcall/membership';
import { canListenOnIpv6, canSplice, maxConnections } from '../haproxy/start-problems.ts';
import { CLIENT_CA_FILE } from '../paths.ts';
import { PUBLIC_WEB_PORT } from '../ports.ts';
import { servesNames } from '../routes/service-names.ts';
import type { BalancerConfig } from '../variables.ts';
import type { ConfigurationSettings } from './render.ts';

/** Derives the configuration settings from the balancer's variables and the machine's capabilities. */
export async function configurationSettings(
  config: BalancerConfig,
  log: Log,
  acmeThumbprint: string | undefined,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Promise<ConfigurationSettings> {
  const { name, parse, fallback } = settings.drainSeconds;
  const drainSeconds = parse(environment[name] ?? '') ?? fallback;
  const { adminPort, hardStopSeconds, trustedProxies, proxyProtocol, sticky, http3, httpsPort } = config;
  const { accessLog, waitSeconds, hstsSeconds, maxHeaderKb } = config;
  if (proxyProtocol === 'on' && trustedProxies.length === 0) {
    const message = 'ROLLCALL_PROXY_PROTOCOL=on has no effect unless ROLLCALL_TRUSTED_PROXIES is set';
    log.warn({}, message);
  }
  if (config.serviceNames === 'on' && !servesNames(config)) {
    const message =
      'ROLLCALL_SERVICE_NAMES=on has no effect unless ROLLCALL_PUBLISHED_PORTS is set and omits port 80';
    log.warn({}, message);
  }
  if (config.clientCa && config.https === 'off')
    log.warn({}, 'ROLLCALL_CLIENT_CA rejects every request unless ROLLCALL_HTTPS is on');
  if (config.clientCa && http3 === 'on') {
    log.warn({}, 'ROLLCALL_QUIC=on has no effect while ROLLCALL_CLIENT_CA is set');
  } else if (http3 === 'on' && acmeThumbprint !== undefined) {
    const message =
      "ROLLCALL_QUIC=on slows down distant clients' uploads with HAProxy 3.0; turn it off if your app receives large files";
    log.info({}, message);
  }
  return {
    adminPort: adminPort ?? null,
    // `hard-stop-after` also applies at shutdown, so it must not be shorter than the drain timeout.
    hardStopSeconds: hardStopSeconds === 0 ? 0 : Math.max(hardStopSeconds, drainSeconds),
    ipv6: await canListenOnIpv6(),
    splice: await canSplice(),
    maxConnections: await maxConnections(),
    trustedProxies,
    proxyProtocol: proxyProtocol === 'on',
    trustForwardedHost: config.trustForwardedHost === 'on',
    ...(config.clientCa && { clientCaFile: CLIENT_CA_FILE }),
    sticky: sticky === 'on',
    accessLog,
    waitSeconds,
    maxHeaderKb,
    uploadWindowBytes: config.uploadWindowKb * 1024,
    abortOnClose: config.abortOnClose === 'on',
    ...(servesNames(config) && { webPort: PUBLIC_WEB_PORT }),
    ...(acmeThumbprint !== undefined && {
      acmeThumbprint,
      hstsSeconds,
      ...(http3 === 'on' && !config.clientCa && { http3Port: httpsPort }),
    }),
  };
}
