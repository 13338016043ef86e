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
