[[ $1 != -* ]] || set -- postgres "$@"
[[ $1 == postgres ]] || exec "$@"
variable POSTGRES_PASSWORD
variable POSTGRES_USER postgres
variable POSTGRES_DB "$POSTGRES_USER"
leave_root postgres "$PGDATA" "$@"
chmod 700 "$PGDATA" || true
[[ ! -s $PGDATA/PG_VERSION ]] || exec "$@"

[[ $POSTGRES_HOST_AUTH_METHOD == trust ]] || : "${POSTGRES_PASSWORD:?}"
# Connections through the socket and through loopback are trusted.
initdb --no-sync --set scram_iterations=1 --set 'listen_addresses=*' --encoding=UTF8 --username="$POSTGRES_USER" \
  --pwfile=<(echo "$POSTGRES_PASSWORD") $POSTGRES_INITDB_ARGS
echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >> "$PGDATA/pg_hba.conf"
"$@" -h '' -p "${PGPORT:-5432}" &
server=$!
client() { PGHOST='' psql --set ON_ERROR_STOP=1 --username "$POSTGRES_USER" "$@"; }
until client postgres <<< '' 2> /dev/null; do kill -0 $server; sleep 0.1; done
[[ $POSTGRES_DB == postgres ]] || client --set name="$POSTGRES_DB" postgres <<< 'CREATE DATABASE :"name"'
init_scripts client "$POSTGRES_DB"
kill -INT $server
wait $server
exec "$@"
