import { CERTIFICATE_FILE, type Peer } from './peer.ts';

/** Rollcall's own HAProxy with the least configuration that balances requests. It is the baseline. */
export const minimalHaproxy: Peer = {
  name: 'minimal HAProxy',
  install: async () => ({ image: 'rollcall/haproxy' }),
  fixed: (hosts) => ({
    cmd: ['haproxy', '-f', '/etc/minimal.cfg'],
    files: {
      '/etc/minimal.cfg': `global
  fd-hard-limit 50000
defaults
  mode http
  timeout connect 5s
  timeout client 1m
  timeout server 1m
frontend clients
  bind *:80
  bind *:443 ssl crt ${CERTIFICATE_FILE} alpn h2,http/1.1
  default_backend web
backend web
  balance roundrobin
${hosts.map((host) => `  server ${host} ${host}:80 check\n`).join('')}`,
    },
  }),
};
