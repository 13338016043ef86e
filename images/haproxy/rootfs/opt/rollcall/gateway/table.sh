# Validates and stores the table of host names.

APPLY_SECONDS=30

# render DIRECTORY: turns DIRECTORY/table into the files that render.awk lists, and has HAProxy check them.
render() (
  cd "$1" && mkdir apps &&
    awk -v files="$(ulimit -H -n)" -v cpus="$(nproc)" -v template=$CODE/haproxy.cfg -v ports=$PORTS \
      -f $CODE/parse.awk -f $CODE/render.awk table &&
    /usr/sbin/haproxy -c -f haproxy.cfg >&2
)

# Each running gateway locks a file, which contains the table that it serves.
is_served() {
  for served in $SHARED/gateways/*; do
    if is_locked "$served" && ! cmp -s "$served" $TABLE; then return 1; fi
  done
}

apply_table() {
  candidate=$(mktemp -d $SHARED/candidate.XXXXXX)
  trap 'rm -rf "$candidate"' EXIT
  cat > "$candidate/table"
  render "$candidate" || fail $EX_DATAERR 'the table was rejected, and the previous one stays in use'
  sync "$candidate/table"
  mv "$candidate/table" $TABLE
  sync $SHARED
  deadline=$(($(date +%s) + APPLY_SECONDS))
  until is_served; do
    [ "$(date +%s)" -lt $deadline ] ||
      fail $EX_TEMPFAIL "the table is stored, but the gateway has not loaded it within $APPLY_SECONDS s; see its log"
    usleep 100000
  done
}

# For a scheduler, which runs this on every host, including those that join later.
keep_table() {
  trap 'exit 0' TERM
  printf %s "$1" | apply_table &
  wait $!
  report_ready
  sleep inf &
  wait
}
