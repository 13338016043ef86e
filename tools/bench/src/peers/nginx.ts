import { withPackages } from '@rollcall/testkit';
import { CERTIFICATE_FILE, CONNECT_TIMEOUT, type Peer, RESPONSE_TIMEOUT, type Setup } from './peer.ts';

export const nginx: Peer = {
  name: 'nginx 1.26',
  install: async (stage) => ({ image: await stage.image('nginx', withPackages(['nginx=1.26.*'])) }),
  fixed: (hosts) =>
    nginxWith(`
  upstream web {
    ${hosts.map((host) => `server ${host};`).join(' ')}
    keepalive 64;
  }
  server {
    listen 80;
    listen 443 ssl;
    http2 on;
    client_max_body_size 100m;
    ssl_certificate ${CERTIFICATE_FILE};
    ssl_certificate_key ${CERTIFICATE_FILE};
    ssl_session_cache shared:sessions:10m;
    location / {
      proxy_pass http://web;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }`),
  discovery: {
    method: 'reload',
    // Only an upstream group has passive health checks, and this version resolves its names only in a reload.
    reloadSignal: 'SIGHUP',
    setup: () =>
      nginxWith(`
  upstream web {
    zone web 64k;
    server web:3000 max_fails=1 fail_timeout=10s;
  }
  server {
    listen 80;
    location / {
      proxy_pass http://web;
      proxy_http_version 1.1;
      proxy_connect_timeout ${CONNECT_TIMEOUT};
      proxy_read_timeout ${RESPONSE_TIMEOUT};
      proxy_next_upstream error timeout;
    }
  }`),
  },
};

/** Connections stay open for any number of requests, because h2load does not reconnect. */
export function nginxWith(http: string): Setup {
  const configuration = `worker_processes auto;
error_log /dev/stderr crit;
events { worker_connections 4096; }
http {
  access_log off;
  keepalive_requests 1000000000;
  ${http}
}
`;
  return {
    cmd: ['nginx', '-c', '/etc/bench.conf', '-g', 'daemon off;'],
    files: { '/etc/bench.conf': configuration },
  };
}
