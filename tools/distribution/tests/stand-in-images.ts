/** Dockerfiles for the official images that the tests cannot pull. */
import { POSTGRESQL, withPackages } from '@rollcall/testkit';

const DEBIAN = 'rollcall/debian:trixie';

/**
 * Continues a Dockerfile with only these paths, their libraries and a shell. Every deploy exports the app's image, so
 * its size dominates this test.
 */
function only(paths: string): string {
  return `RUN set -eu; paths="$(echo /etc /usr/bin/sh /usr/bin/dash /usr/share/zoneinfo ${paths})"; \\
  libraries=$(find $paths -type f -executable -o -name '*.so*' | xargs ldd 2> /dev/null | grep -o '/[^ ]* (' | tr -d '(' | sort -u); \\
  mkdir -p /only/usr/lib /only/usr/lib64; mkdir -m 1777 /only/tmp; find / -maxdepth 1 -type l -exec cp -a {} /only ';'; \\
  cp -aL --parents $(echo "$libraries" | sed 's|^/lib|/usr/lib|') /only; cp -a --parents --remove-destination $paths /only
FROM scratch
COPY --from=0 /only/ /
`;
}

/** Stands in for the official Python image. Builds cannot reach PyPI, so Debian provides the requirements. */
export const PYTHON = `${withPackages(['gunicorn', 'python3-django', 'python3-psycopg'], DEBIAN)}
RUN cd /usr/lib/python3/dist-packages/django && rm -r contrib && find conf/locale -name '*.po' -delete
${only('/usr/bin/python3* /usr/bin/gunicorn /usr/lib/python3* /usr/lib/*/libpq.so* /usr/sbin/ldconfig')}`;

/** Stands in for the official PostgreSQL image, with the same data directory and password variable. */
export const POSTGRES = `${POSTGRESQL}
${only('/usr/lib/postgresql /usr/share/postgresql /usr/bin/printenv /usr/bin/locale /usr/bin/install')}
ENV PATH=/usr/lib/postgresql/17/bin:/usr/bin PGDATA=/var/lib/postgresql/data
RUN install -d -o postgres -g postgres -m 700 $PGDATA /var/run/postgresql
USER postgres
EXPOSE 5432
STOPSIGNAL SIGINT
CMD printenv POSTGRES_PASSWORD > /tmp/password && initdb --no-sync --set scram_iterations=1 --encoding=UTF8 --pwfile=/tmp/password \\
  && echo 'host all all all scram-sha-256' >> $PGDATA/pg_hba.conf; exec postgres -h '*'`;

/** The programs of `WEB_STACK`. They share one layer, because the installation is slow. */
const WEB_PROGRAMS = withPackages(
  [
    ...['nginx', 'php-fpm', 'php-mysql', 'mariadb-server-core', 'mariadb-client-core', 'redis-tools'],
    ...['gunicorn', 'python3-flask', 'python3-celery', 'python3-redis'],
  ],
  DEBIAN,
);

/** Like the official entrypoint, it fills an empty data directory through a temporary server without TCP. */
const MARIADB_ENTRYPOINT = `set -e
if [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --user=mysql --skip-test-db --skip-name-resolve
  "$@" --skip-networking &
  until mariadb --execute 'SELECT 1' > /dev/null 2>&1; do sleep 0.2; done
  mariadb --execute "CREATE DATABASE $MARIADB_DATABASE;
    GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD'"
  for file in /docker-entrypoint-initdb.d/*; do
    case $file in *.sql) mariadb "$MARIADB_DATABASE" < "$file" ;; *.sh) "$file" ;; esac
  done
  kill $! && wait
fi
exec "$@"`;

const withFile = (path: string, text: string) =>
  `RUN echo ${Buffer.from(`${text}\n`).toString('base64')} | base64 --decode > ${path}`;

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
  mariadb: `${WEB_PROGRAMS}
${withFile('/etc/mysql/conf.d/docker.cnf', '[client]\nskip-ssl\n[mariadbd]\nuser = mysql\ndatadir = /var/lib/mysql\nskip-name-resolve\nskip-ssl\ninnodb-log-file-size = 4M')}
${withFile('/entrypoint.sh', MARIADB_ENTRYPOINT)} \\
  && useradd mysql && install -d -o mysql /var/lib/mysql /run/mysqld /etc/mysql/mariadb.conf.d
VOLUME /var/lib/mysql
EXPOSE 3306
ENTRYPOINT ["sh", "/entrypoint.sh"]
CMD ["mariadbd"]`,
  // Debian's redis-server is only a link to this program. The official image is built without protected mode.
  redis: `${WEB_PROGRAMS}
RUN ln -s redis-check-rdb /usr/bin/redis-server
WORKDIR /data
VOLUME /data
EXPOSE 6379
ENTRYPOINT ["sh", "-c", "exec \\"$@\\" --protected-mode no", "sh"]
CMD ["redis-server"]`,
};
