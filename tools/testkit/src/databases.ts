/**
 * Dockerfiles that stand in for the official images, with their variables, paths and clients. Their entrypoints also
 * start as root, and fill an empty data directory through a temporary server without TCP.
 */
import { readFileSync } from 'node:fs';
import { only, POSTGRESQL, withFile, withPackages } from './packages.ts';

const UTILITIES =
  `bash cat chmod chown cksum cp dirname env expr find grep head hostname id install locale ls mkdir mv printenv
  rm sed setpriv sleep stat touch tr true uname`
    .split(/\s+/)
    .map((name) => `/usr/bin/${name}`)
    .join(' ');

function withScript(name: string, text: string): string {
  return `${withFile(`/usr/local/bin/${name}`, text)} && chmod +x /usr/local/bin/${name}`;
}

function withEntrypoint(database: string): string {
  const read = (name: string) => readFileSync(new URL(`../entrypoints/${name}.sh`, import.meta.url), 'utf8');
  return withScript('docker-entrypoint.sh', read('common') + read(database));
}

export const POSTGRES = `${POSTGRESQL}
${withEntrypoint('postgres')}
${only(`/usr/lib/postgresql /usr/share/postgresql /usr/local/bin ${UTILITIES}`)}
ENV PATH=/usr/local/bin:/usr/bin:/usr/lib/postgresql/17/bin PGDATA=/var/lib/postgresql/data
RUN install -d -o postgres -g postgres -m 1777 $PGDATA /var/run/postgresql
VOLUME /var/lib/postgresql/data
EXPOSE 5432
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]`;

/** The package with mariadb-dump is only unpacked, because it depends on Perl. */
export const MARIADB = `${withPackages(['mariadb-server-core', 'mariadb-client-core'], 'rollcall/debian:trixie')}
RUN get='apt-get download mariadb-client'; $get || { apt-get update && $get; }
RUN dpkg-deb --fsys-tarfile *.deb | tar --extract ./usr/bin/mariadb-dump ./usr/bin/mariadb-admin && useradd mysql
${withFile('/etc/mysql/conf.d/docker.cnf', '[client]\nskip-ssl\n[mariadbd]\ndatadir = /var/lib/mysql\nskip-name-resolve\nskip-ssl\ninnodb-log-file-size = 4M')}
${withScript('healthcheck.sh', '#!/bin/sh\nexec mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --execute "DO 1"')}
${withEntrypoint('mariadb')}
${only(`/usr/sbin/mariadbd /usr/bin/mariadb /usr/bin/mariadb-[adi]* /usr/bin/my_print_defaults /usr/bin/resolveip /usr/share/mariadb /usr/local/bin ${UTILITIES}`)}
RUN install -d -o mysql -g mysql /var/lib/mysql /run/mysqld /etc/mysql/mariadb.conf.d
VOLUME /var/lib/mysql
EXPOSE 3306
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["mariadbd"]`;
