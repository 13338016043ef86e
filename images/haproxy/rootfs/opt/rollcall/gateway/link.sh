# The main process of an app's link. It holds the two Unix sockets from the gateway to the app's balancers, and passes on
# the list of the app's hosts.

run_link() {
  case $1 in '' | *[!A-Za-z0-9._-]* | [!A-Za-z0-9]*) fail $EX_USAGE "\"$1\" is not the name of an app" ;; esac
  app=$SHARED/apps/$1
  mkdir -p $SHARED/apps
  trap 'rm -f "$app.http" "$app.https" $PORTS/gateway.*; exit 0' TERM
  /opt/rollcall/bin/hold-port "$app.http" $PORTS/gateway.http &
  http=$!
  /opt/rollcall/bin/hold-port "$app.https" $PORTS/gateway.https &
  https=$!
  watch_changes $SHARED $SHARED/apps $http $https
  while is_running $http && is_running $https; do
    copy_hosts "$app.hosts" $PORTS/gateway.hosts || echo 'cannot pass the list of hosts to the balancers' >&2
    copy_time $SHARED/pulse $PORTS/gateway.pulse 2> /dev/null || true
    await_change
  done
  fail $EX_SOFTWARE 'hold-port has exited'
}

copy_time() {
  [ -e "$1" ] || return 0
  [ -e "$2" ] || [ -L "$2" ] || (set -C && true > "$2")
  if [ "$1" -nt "$2" ] || [ "$1" -ot "$2" ]; then touch -chr "$1" "$2"; fi
}

# Descriptor 3 is the version that was copied last.
copy_hosts() {
  if [ ! -e "$1" ]; then
    [ ! -e "$2" ] || rm "$2"
  elif [ ! "$1" -ef /dev/fd/3 ]; then
    # `set -C` does not write through a symbolic link.
    command exec 4< "$1" && rm -f "$2~" && (set -C && cat <&4 > "$2~") && mv -T "$2~" "$2" && exec 3<&4
  fi
}
