# Takes port holders away from their app, and hands them back. A holder's socket NAME moves into the directory NAME.gateway,
# which only root can enter. The balancers stop accepting from a holder while that directory exists.

# How long the balancers get to stop accepting from a holder.
RELEASE_SECONDS=12
# This file is replaced whenever a socket moves, so that a second gateway reloads too.
MOVED=$SHARED/moved

# The balancers could have created a link or a directory with that name.
is_private() { [ -d "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]; }

take_over() {
  private=$PORTS/$1.gateway
  # With the sticky bit, they cannot rename the directory.
  chmod +t $PORTS
  if ! is_private "$private"; then
    if [ -e "$private" ] || [ -L "$private" ]; then mv -T "$private" "$(mktemp -u $PORTS/foreign.XXXXXX)"; fi
    mkdir -m 700 "$private"
    newly_taken="${newly_taken:-} $1"
  fi
  [ -S "$PORTS/$1" ] && mv -T "$PORTS/$1" "$private/new" || return 0
  # A port has only one holder, so a second socket is not a holder's.
  if [ -L "$private/new" ] || s6-ipcclient -l 0 "$private/socket" true 2> /dev/null; then
    rm "$private/new"
  else
    mv -T "$private/new" "$private/socket"
    touch $MOVED~
    mv $MOVED~ $MOVED
  fi
}

# Until then, a client of another app could reach them. See the lock in take-ports.c.
wait_for_balancers() {
  for holder in ${newly_taken:-}; do
    [ -f "$PORTS/$holder.lock" ] || continue
    timeout $RELEASE_SECONDS sh -c 'exec flock 0 < "$0"' "$PORTS/$holder.lock" ||
      echo "a balancer still accepts clients at $holder; see its log" >&2
  done
}

# hand_back_except FILE: the file lists the holders to keep.
hand_back_except() {
  for private in $PORTS/*.gateway; do
    socket=${private%.gateway}
    if ! is_private "$private" || grep -qxF -- "${socket##*/}" "$1"; then continue; fi
    if [ -S "$private/socket" ]; then mv -nT "$private/socket" "$socket"; fi
    rm -r "$private"
    touch -ch "$socket"
  done
}

# is_any_new NAME...: a holder that starts creates its socket at the original path.
is_any_new() {
  for holder; do
    if [ -S "$PORTS/$holder" ]; then return 0; fi
  done
  return 1
}
