# The main process of the gateway. It runs HAProxy, and reloads it when the table changes or a port holder starts.

STOP_SECONDS=30
# Writes can fail on a full disk, which must not stop a gateway that works.
RETRY_SECONDS=5

run_gateway() {
  is_stopping=false
  trap is_stopping=true TERM INT
  rm -rf $RUN
  mkdir -p $RUN $SHARED/apps $SHARED/gateways
  # HAProxy finds the links by a relative path, because the length of a socket's path is limited.
  cd $RUN
  ln -s $SHARED/apps apps
  touch $TABLE $MOVED
  exec 4< $SHARED
  register
  start_haproxy
  watch_changes $SHARED $PORTS $haproxy
  while ! $is_stopping; do
    is_running $haproxy || fail $EX_SOFTWARE 'HAProxy has exited'
    # The descriptors are the versions that were loaded last.
    if [ ! $TABLE -ef /dev/fd/3 ] || [ ! $MOVED -ef /dev/fd/8 ] || is_any_new $holders; then follow_table; fi
    read -r -d . now < /proc/uptime
    [ $now -lt ${next_pulse:-0} ] || pulse
    $is_stopping || await_change
  done
  stop_haproxy
}

# The links pass this file's time on, so that the apps' monitors notice when clients no longer get through.
pulse() {
  next_pulse=$((now + PULSE_SECONDS))
  for holder in ${holders:-}; do
    s6-ipcclient -l 0 "$PORTS/$holder.gateway/socket" true 2> /dev/null || return 0
  done
  true 2> /dev/null > $SHARED/pulse || true
}

# While the gateway is replaced, two of them change the same files. Runs a command in a subshell, and sets `status`.
exclusively() {
  flock 4
  set +e
  (set -e; "$@")
  status=$?
  set -e
  flock --unlock 4
}

# See is_served.
register() {
  flock 4
  for served in $SHARED/gateways/*; do is_locked "$served" || rm -f "$served"; done
  served=$(mktemp $SHARED/gateways/XXXXXX)
  exec 5< "$served"
  flock 5
  flock --unlock 4
}

# ask_haproxy COMMAND PATTERN: whether the response has such a line.
ask_haproxy() {
  timeout $APPLY_SECONDS s6-ipcclient -l 0 master.sock sh -c 'echo "$0; quit" >&7 && cat <&6' "$1" 2> /dev/null | grep -q "$2"
}

# It starts with an empty table, so no port is taken over unless HAProxy runs.
start_haproxy() {
  prepare < /dev/null
  cp next/haproxy.cfg next/*.map .
  /opt/rollcall/libexec/haproxy -W -S $RUN/master.sock,mode,600 -f $RUN/haproxy.cfg 4<&- 5<&- &
  haproxy=$!
  until ask_haproxy '@1 show info' ^Pid; do
    is_running $haproxy || fail $EX_SOFTWARE 'HAProxy has failed to start'
    pause 0.05
  done
}

follow_table() {
  exec 3< $TABLE 8< $MOVED
  exclusively load
  if [ $status = 0 ]; then
    holders=$(cat next/holders)
    is_locked ready || report_ready
  else
    echo "cannot load the table; trying again in $RETRY_SECONDS s" >&2
    exec 3<&-
    pause $RETRY_SECONDS
    echo >&9
  fi
}

prepare() {
  rm -rf next
  mkdir next
  cat > next/table
  render next
}

load() {
  prepare < $TABLE
  for holder in $(cat next/holders); do take_over "$holder"; done
  # Each reload leaves a worker behind until its connections close, so a new comment must not cause one.
  { cat next/haproxy.cfg next/*.map && find $PORTS/*.gateway/socket -exec stat -c %y {} + 2> /dev/null || true; } > next/loaded
  if ! cmp -s next/loaded loaded; then
    mv next/haproxy.cfg next/*.map .
    ask_haproxy reload Success=1
    mv next/loaded .
  fi
  hand_back_except next/holders
  for hosts in apps/*.hosts; do [ -e "next/$hosts" ] || rm -f "$hosts"; done
  for hosts in $(find next/apps -type f); do cmp -s "$hosts" "${hosts#next/}" || publish_hosts "$hosts"; done
  wait_for_balancers
  cat next/table > "$served"
}

publish_hosts() {
  cp "$1" apps/.hosts
  mv apps/.hosts "apps/${1##*/}"
}

# Only a balancer can close a TLS connection between two requests. It does so when it gets a list of hosts.
close_kept_connections() {
  for hosts in $(find apps/ -name '?*.hosts'); do publish_hosts "$hosts"; done
}

stop_haproxy() {
  rm -f "$served"
  kill -USR1 $haproxy
  exclusively close_kept_connections
  for _ in $(seq $((STOP_SECONDS * 10))); do
    is_running $haproxy || break
    pause 0.1
  done
}
