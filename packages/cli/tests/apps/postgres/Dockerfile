# Up to the installation, this equals the image in the Django example's test, so that the two share the build cache.
FROM rollcall/debian:trixie
ENV PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/var/lib/postgresql/data
RUN mkdir /etc/postgresql-common && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
  && apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold postgresql-17 \
  && install -d -o postgres -g postgres -m 700 $PGDATA
ENV PGDATA=/pgdata
RUN install -d -o postgres -g postgres -m 700 $PGDATA
COPY start.sh /
USER postgres
EXPOSE 5432
STOPSIGNAL SIGINT
# PostgreSQL opens its port before it accepts sessions.
HEALTHCHECK CMD ["pg_isready", "--host", "127.0.0.1"]
CMD ["sh", "/start.sh"]
