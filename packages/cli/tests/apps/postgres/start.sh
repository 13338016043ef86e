set -eu
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync
  echo 'host all all all trust' >> "$PGDATA/pg_hba.conf"
fi
exec postgres -c 'listen_addresses=*' ${OPTIONS:-}
