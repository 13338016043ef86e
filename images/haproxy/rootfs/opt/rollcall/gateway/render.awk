# Writes the files for the table that parse.awk has read:
#
#   haproxy.cfg, *.map   for HAProxy
#   holders              the names of the port holders to take over
#   apps/APP.hosts       for the app's balancers; see misdirected.ts

function min(a, b) { return a < b ? a : b }

function emit(line) { print line > "haproxy.cfg" }

# An app only learns of the hosts that it would otherwise take for its own.
function list_host(host,   app, domain) {
  app = owner[host]
  own[app] = own[app] "own " host "\n"
  if (default_app != "" && default_app != app) other[default_app] = other[default_app] "other " host "\n"
  for (domain = host; sub(/^[^.]*\./, "", domain); )
    if (("*." domain) in owner && owner["*." domain] != app)
      other[owner["*." domain]] = other[owner["*." domain]] "other " host "\n"
}

function write_hosts(   i, rank, count, labels, with_rank, ranked, app, file) {
  printf "" > "exact.map"
  printf "" > "wildcards.map"
  # Exact names take precedence, then the wildcards with the most labels.
  for (i = 1; i <= host_count; i++) {
    rank = hosts[i] ~ /^\*/ ? split(hosts[i], labels, ".") : EXACT
    with_rank[rank] = with_rank[rank] " " hosts[i]
  }
  for (rank = EXACT; rank > 0; rank--) {
    count = split(with_rank[rank], ranked, " ")
    for (i = 1; i <= count; i++) {
      if (rank == EXACT) print ranked[i], owner[ranked[i]] > "exact.map"
      else print substr(ranked[i], 2), owner[ranked[i]] > "wildcards.map"
      list_host(ranked[i])
    }
    for (app in own) listed[app] = listed[app] own[app]
    for (app in other) listed[app] = listed[app] other[app]
    delete own
    delete other
  }
  for (i = 1; i <= app_count; i++) {
    file = "apps/" apps[i] ".hosts"
    print listed[apps[i]] (apps[i] == default_app ? "own *" : "other *") > file
    close(file)
  }
}

function write_variables() {
  # HAProxy reserves memory for each open file. A connection needs two.
  files = files == "unlimited" ? 62500 : min(files + 0, 62500)
  emit("global")
  emit("  setenv FILES " files)
  emit("  setenv APP_CONNECTIONS " int(files / 3))
  emit("  setenv THREADS " min(cpus + 0, 4))
  # With this margin, the balancers reject large headers, each by its own limit.
  emit("  setenv BUFFER_BYTES " (header_kb + 32) * 1024)
  emit("  setenv DEFAULT_APP " (default_app == "" ? "-" : default_app))
}

# See take-sockets.c.
function write_holder(scheme) {
  if (!(scheme in holder)) return
  print holder[scheme] > "holders"
  emit("# take " toupper(scheme) " 0 " ports "/" holder[scheme] ".gateway/socket")
}

function write_backends(app,   server) {
  server = "  server link unix@apps/" app
  emit("\nbackend tls:" app " from all")
  emit(server ".https send-proxy-v2")
  emit("backend h1:" app " from http")
  if (!(app in half_closes)) emit("  option abortonclose")
  emit(server ".http send-proxy-v2")
  emit("backend h2:" app " from http")
  emit("  option abortonclose")
  # A request on a used connection could cross the GOAWAY of a balancer that reloads.
  emit(server ".http send-proxy-v2 proto h2 max-reuse 0")
}

END {
  # No host name has this many labels.
  EXACT = 128
  write_hosts()
  printf "%s", proxies > "proxies.map"
  printf "" > "holders"
  write_holder("http")
  write_holder("https")
  write_variables()
  while ((getline line < template) > 0) emit(line)
  for (i = 1; i <= app_count; i++) write_backends(apps[i])
}
