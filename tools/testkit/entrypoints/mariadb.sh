[[ $1 != -* ]] || set -- mariadbd "$@"
[[ $1 == mariadbd ]] || exec "$@"
for name in ROOT_PASSWORD RANDOM_ROOT_PASSWORD ROOT_HOST DATABASE USER PASSWORD; do
  alias=MYSQL_$name
  variable $alias
  variable MARIADB_$name "${!alias}"
done
data=/var/lib/mysql
leave_root mysql $data "$@"
[[ ! -d $data/mysql ]] || exec "$@"

[[ ! $MARIADB_RANDOM_ROOT_PASSWORD ]] || MARIADB_ROOT_PASSWORD=$SRANDOM
[[ $MARIADB_ALLOW_EMPTY_ROOT_PASSWORD$MYSQL_ALLOW_EMPTY_PASSWORD ]] || : "${MARIADB_ROOT_PASSWORD:?}"
mariadb-install-db --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
"$@" --skip-networking &
server=$!
client() { mariadb --protocol=socket --host=localhost --user=root "$@"; }
until client <<< '' 2> /dev/null; do kill -0 $server; sleep 0.2; done

# grant PRIVILEGES ACCOUNT PASSWORD [OPTIONS]
grant() { echo "GRANT $1 TO $2 IDENTIFIED BY '${3//\'/\'\'}' $4;"; }
# The health check's password is kept with the data, and differs for each installation.
check=$SRANDOM
printf '[client]\nuser=healthcheck\npassword=%s\nprotocol=tcp\n' $check > $data/.my-healthcheck.cnf
{
  echo "SET sql_mode = NO_BACKSLASH_ESCAPES; DELETE FROM mysql.global_priv WHERE Host != 'localhost'; FLUSH PRIVILEGES;"
  for host in localhost "${MARIADB_ROOT_HOST:-%}"; do
    grant 'ALL ON *.*' "root@'$host'" "$MARIADB_ROOT_PASSWORD" 'WITH GRANT OPTION'
    echo "GRANT PROXY ON ''@'%' TO root@'$host' WITH GRANT OPTION;"
  done
  for host in localhost 127.0.0.1 ::1; do grant 'USAGE ON *.*' "healthcheck@'$host'" $check; done
  [[ ! $MARIADB_DATABASE ]] || echo "CREATE DATABASE \`$MARIADB_DATABASE\`;"
  [[ ! $MARIADB_USER ]] || grant 'USAGE ON *.*' "'$MARIADB_USER'" "$MARIADB_PASSWORD"
  [[ ! $MARIADB_USER || ! $MARIADB_DATABASE ]] || echo "GRANT ALL ON \`$MARIADB_DATABASE\`.* TO '$MARIADB_USER';"
} | client
init_scripts client --password="$MARIADB_ROOT_PASSWORD" ${MARIADB_DATABASE:+"$MARIADB_DATABASE"}
kill $server
wait $server
exec "$@"
