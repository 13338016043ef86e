FROM rollcall/debian:trixie
RUN mkdir -p /etc/postgresql-common && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
  && apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends -o Dpkg::Options::=--force-confold postgresql-17 \
  && install -d -o postgres -g postgres -m 700 /pgdata
COPY start.sh /
ENV PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/pgdata
USER postgres
EXPOSE 5432
STOPSIGNAL SIGINT
CMD ["sh", "/start.sh"]
