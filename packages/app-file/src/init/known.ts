/** The images, commands and ports that `init` recognizes. What it does not recognize stays as under Compose. */

import { imagesNamed } from '@rollcall/deploy/internal';

/** Matches one of the names as a whole word, which any character but a letter delimits. */
function words(names: string): RegExp {
  return new RegExp(`(?<![a-z])(${names.trim().split(/\s+/).join('|')})(?![a-z])`, 'i');
}

/** The databases for whose backups one word is enough. */
export const DUMPED = [
  [imagesNamed('postgres postgis pgvector'), 'postgres'],
  [imagesNamed('mysql mariadb'), 'mysql'],
] as const;

/** These give access to data or to the host, often without a password, so they only get a route with --service. */
export const ADMIN_TOOL = words(`
  adminer phpmyadmin pgadmin pgweb cloudbeaver mongo-express redis-commander redisinsight kibana logstash kafka-ui
  kafdrop flower mailhog mailpit mailcatcher maildev smtp4dev portainer dozzle cadvisor prometheus jaegertracing
  localstack selenium ollama`);

export const PROXY = imagesNamed(`
  nginx nginx-unprivileged nginx-proxy nginx-proxy-manager openresty caddy caddy-docker-proxy httpd haproxy varnish
  envoy traefik swag https-portal`);

/** These start s6-overlay, which must be PID 1. */
export const OWN_INIT = words(
  'linuxserver hotio jitsi paperless-ngx home-assistant nginx-proxy-manager serversideup',
);

export const SCHEDULER = words(`
  beat celerybeat cron crond cronjobs? supercronic schedule scheduler rqscheduler runapscheduler clock clockwork
  run_huey huey_consumer housekeeping`);

export const WORKER = words(`
  workers? work jobs:work bin/jobs queue:listen consumer consume celery celeryworker rqworker sidekiq resque good_job horizon dramatiq arq`);

export const ONE_OFF = words('seeds? seeder migrate migrations? migrator init setup fixtures tests?');

export const SERVER = words(`
  gunicorn uvicorn daphne hypercorn granian uwsgi runserver puma unicorn serve server php-fpm nginx apache2-foreground
  flask\\b.*\\srun rails\\ss`);

/** The ports that base images expose. */
export const BASE_PORTS: readonly (readonly [RegExp, number])[] = [
  [/fpm/, 9000],
  [imagesNamed('nginx-unprivileged tomcat'), 8080],
  [imagesNamed('nginx httpd'), 80],
  [/[:-]apache/, 80],
];

export const WEB_PORT = /^(80|[345]000|4200|8[01]\d\d|8888|9000)$/;
export const TLS_PORT = /^8?443$/;
/** TURN, WebRTC and WireGuard, over UDP. */
export const MEDIA_PORT = /^(3478|5349|7882|8443|10000|51820)$/;
export const MAIL_PORT = /^(25|110|143|465|587|993|995|4190)$/;
/** Databases, queues and DNS resolvers. */
export const DATA_PORT =
  /^(53|1433|1521|2181|2379|3306|4222|5432|5672|6379|6432|7687|9042|9092|9200|11211|26257|27017)$/;
/** FTP, SSH, mail, LDAP, MQTT, RTMP, XMPP and game servers. */
export const NOT_HTTP_PORT = /^(21|22|25|143|389|465|587|993|1883|1935|2222|5222|25565|27015|64738)$/;

/** Debuggers and live reload. n8n serves its site on the port of Python's debugger. */
export function isDebugPort(port: string, { baseImage }: { readonly baseImage: string }): boolean {
  return /^(2345|5005|5678|5858|9003|9229|9230|24678|35729)$/.test(port) && !baseImage.includes('n8n');
}
