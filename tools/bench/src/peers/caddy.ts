import { fromConda } from './from-conda.ts';
import { CERTIFICATE_FILE, type Peer, type Setup } from './peer.ts';

const VERSION = '2.11.2';

export const caddy: Peer = {
  name: `Caddy ${VERSION}`,
  install: (stage) => fromConda(stage, 'caddy', VERSION),
  fixed: (hosts) => {
    const proxy = `reverse_proxy ${hosts.map((host) => `${host}:80`).join(' ')}`;
    return caddyWith(`:80 {
  ${proxy}
}
:443 {
  tls ${CERTIFICATE_FILE} ${CERTIFICATE_FILE}
  ${proxy}
}`);
  },
  discovery: {
    method: 'DNS',
    setup: () =>
      caddyWith(`:80 {
  reverse_proxy {
    dynamic a web 3000 {
      refresh 1s
      versions ipv4
    }
    lb_try_duration 5s
    fail_duration 1s
  }
}`),
  },
};

function caddyWith(sites: string): Setup {
  return {
    cmd: ['caddy', 'run', '--config', '/etc/Caddyfile'],
    files: { '/etc/Caddyfile': `{\n  admin off\n  auto_https off\n}\n${sites}\n` },
  };
}
