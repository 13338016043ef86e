import { runPlainApp } from '@rollcall/churn';
import { type Balancer, type Cluster, type TestContainer, withPackages } from '@rollcall/testkit';
import { naiveBalancer, naiveConfig, naiveNode, serversIn } from './naive.ts';

/** A way to have a balancer follow its nodes. All run the same demo app, from the same image. */
export interface Way {
  readonly name: string;
  /** @param nodesMax how many nodes there will be at most */
  balancer(cluster: Cluster, nodesMax: number): Promise<Balancer>;
  /** As `docker run`: resolves when the container has started, not when it serves. */
  node(cluster: Cluster, name: string): Promise<TestContainer>;
  /** The nodes that the balancer sends requests to, sorted; absent where it cannot be asked. */
  servers?(balancer: Balancer): Promise<string[]>;
}

/** This project. */
export const rollcall: Way = {
  name: 'Rollcall',
  balancer: (cluster) => cluster.balancer(),
  node: async (cluster, name) => (await cluster.web(name)).container,
  servers: async (balancer) =>
    (await balancer.stats()).flatMap(({ server, status }) => (status.startsWith('UP') ? server : [])).sort(),
};

/** HAProxy that asks Docker's DNS once a second for the nodes, with a fixed number of places. */
export const haproxyDns: Way = {
  name: 'HAProxy with DNS',
  balancer: (cluster, nodesMax) =>
    cluster.balancer('ha', {
      cmd: ['haproxy', '-f', '/etc/dns.cfg'],
      files: { '/etc/dns.cfg': haproxyConfiguration(nodesMax) },
    }),
  node: runPlainApp,
};

/** nginx that asks Docker's DNS once a second for the nodes. */
export const nginxDns: Way = {
  name: 'nginx with DNS',
  balancer: async (cluster) => {
    const dockerfile = withPackages(['nginx-light']);
    return await cluster.balancer('ha', {
      image: await cluster.stage.image('nginx', dockerfile),
      cmd: ['nginx', '-c', '/etc/dns.conf', '-g', 'daemon off;'],
      files: { '/etc/dns.conf': NGINX_CONFIGURATION },
    });
  },
  node: runPlainApp,
};

/** A script on each membership event that writes haproxy.cfg and restarts HAProxy. */
export const naive: Way = {
  name: 'render and restart',
  balancer: async (cluster) => cluster.balancer('ha', await naiveBalancer('follow-members')),
  node: async (cluster, name) => (await cluster.web(name, await naiveNode())).container,
  servers: async (balancer) => serversIn(await naiveConfig(balancer)),
};

/** With the same retries and checks as Rollcall's own, so that only the way of finding differs. */
const haproxyConfiguration = (places: number) => `global
  fd-hard-limit 50000
resolvers docker
  nameserver dns 127.0.0.11:53
  accepted_payload_size 8192
  hold valid 1s
  hold obsolete 0s
  timeout resolve 1s
  timeout retry 1s
defaults http
  mode http
  timeout connect 1500ms
  timeout client 5m
  timeout server 5m
  retries 3
  option redispatch 1
  retry-on conn-failure empty-response
frontend clients from http
  bind *:80
  default_backend web
backend web from http
  balance roundrobin
  http-request disable-l7-retry unless { method GET HEAD OPTIONS TRACE PUT DELETE }
  default-server check inter 1s fastinter 500ms downinter 500ms rise 1 fall 3
  default-server observe layer4 error-limit 10 on-error mark-down
  server-template web ${places} web:3000 resolvers docker init-addr none
`;

/** Debian 13's nginx looks a name up again while it runs only where the name stands in a variable. */
const NGINX_CONFIGURATION = `worker_processes auto;
error_log /dev/stderr crit;
events { worker_connections 4096; }
http {
  access_log off;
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
  }
}
`;
