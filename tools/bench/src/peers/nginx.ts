import { withPackages } from '@rollcall/testkit';
import { CERTIFICATE_FILE, type Peer, type Setup } from './peer.ts';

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
    method: 'DNS',
    // This version resolves a name again only if it is in a variable.
    setup: () =>
      nginxWith(`
  resolver 127.0.0.11 valid=1s ipv6=off;
  server {
    listen 80;
    location / {
      set $web web;
      proxy_pass http://$web:3000;
      proxy_http_version 1.1;
      proxy_connect_timeout 1500ms;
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
