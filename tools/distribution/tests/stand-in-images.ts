/** Dockerfiles for the official images that the tests cannot pull. */
import { MARIADB, only, withFile, withPackages } from '@rollcall/testkit';

const DEBIAN = 'rollcall/debian:trixie';

/** Stands in for the official Python image. Builds cannot reach PyPI, so Debian provides the requirements. */
export const PYTHON = `${withPackages(['gunicorn', 'python3-django', 'python3-psycopg'], DEBIAN)}
RUN cd /usr/lib/python3/dist-packages/django && rm -r contrib && find conf/locale -name '*.po' -delete
${only('/usr/bin/python3* /usr/bin/gunicorn /usr/lib/python3* /usr/lib/*/libpq.so* /usr/sbin/ldconfig')}`;

/** The programs of `WEB_STACK`. They share one layer, because the installation is slow. */
const WEB_PROGRAMS = withPackages(
  [
    ...['nginx', 'php-fpm', 'php-mysql', 'redis-tools'],
    ...['gunicorn', 'python3-flask', 'python3-celery', 'python3-redis'],
  ],
  DEBIAN,
);

/** Stand in for official images, by repository, with their paths, ports, volumes and stop signals. */
export const WEB_STACK = {
  python: `${WEB_PROGRAMS}
${withFile('/usr/bin/celery', '#!/bin/sh\nexec python3 -m celery "$@"')} && chmod +x /usr/bin/celery
CMD ["python3"]`,
  nginx: `${WEB_PROGRAMS}
RUN rm /etc/nginx/sites-enabled/default && touch /etc/nginx/conf.d/default.conf \\
  && ln -sf /dev/stdout /var/log/nginx/access.log && ln -sf /dev/stderr /var/log/nginx/error.log
EXPOSE 80
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]`,
  php: `${WEB_PROGRAMS}
${withFile('/etc/php/8.4/fpm/pool.d/zz-docker.conf', '[global]\nerror_log = /proc/self/fd/2\n[www]\nlisten = 9000\nclear_env = no')} \\
  && mkdir -p /run/php /usr/local/etc/php/conf.d && ln -sf php-fpm8.4 /usr/sbin/php-fpm
ENV PHP_INI_SCAN_DIR=:/usr/local/etc/php/conf.d
WORKDIR /var/www/html
EXPOSE 9000
STOPSIGNAL SIGQUIT
CMD ["php-fpm", "--nodaemonize"]`,
  mariadb: MARIADB,
  // Debian's redis-server is only a link to this program. The official image is built without protected mode.
  redis: `${WEB_PROGRAMS}
RUN ln -s redis-check-rdb /usr/bin/redis-server
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["sh", "-c", "exec \\"$@\\" --protected-mode no", "sh"]
CMD ["redis-server"]`,
};
