#!/bin/bash
# The start of each database's entrypoint.
set -e

# variable NAME [DEFAULT]: exports NAME, which may be in the file that NAME_FILE names.
variable() {
  local file=$1_FILE
  if [[ ${!file} ]]; then export "$1=$(< "${!file}")"; else export "$1=${!1:-$2}"; fi
  unset "$file"
}

# leave_root USER DIRECTORY COMMAND...: gives the directory to the user, and starts again as that user.
leave_root() {
  ((UID == 0)) || return 0
  mkdir -p "$2"
  chown -R "$1" "$2"
  exec setpriv --reuid "$1" --regid "$1" --clear-groups "$0" "${@:3}"
}

# init_scripts CLIENT...
init_scripts() {
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in
      *.sql) "$@" < "$script" ;;
      *.sh) if [[ -x $script ]]; then "$script"; else source "$script"; fi ;;
    esac
  done
}
