/** Which service gets a request, and what its settings say. */
export const routing = `  # The longest route that HOST/PATH/ begins with, else one for all hosts below a domain, else the longest without a host.
  # The map changes while HAProxy runs. SERVICE=SET has a service's settings.
  http-request set-var-fmt(txn.route) "%[req.hdr(host),host_only,rtrim(.),lower]%[path]/"
  http-request set-var(txn.backend) var(txn.route),map_beg({{routesFile}})
  http-request lua.find_wildcard if !{ var(txn.backend) -m found } { str(=SET),map_str({{routesFile}}) -m found }
  http-request set-var(txn.backend) path,concat(/),map_beg({{routesFile}}) unless { var(txn.backend) -m found }
  http-request set-var(txn.settings) bool(true) if { var(txn.backend),concat(=SET),map_str({{routesFile}}) -m found }
  http-request lua.read_settings if { var(txn.settings) -m found }
  http-request track-sc0 var(txn.client) table rollcall:rates if { var(txn.client) -m found }
  http-request lua.apply_settings if { var(txn.settings) -m found }
  # Settings may refuse a request, so it only goes on when they were applied.
  http-request deny status 500 if { var(txn.settings) -m found }
  http-response del-header rollcall-node if { var(txn.compress) -m found }
  http-response lua.change_answer if { var(txn.answer) -m found }
  # While no server is up a request waits: its service may just get a new node, and on a busy machine checks may fail for a
  # moment.
  http-request lua.wait_for_server if { var(txn.backend),nbsrv eq 0 }
  use_backend rollcall:compressed if { var(txn.compress) -m found }
  # A request that no service takes gets 503.
  use_backend %[var(txn.backend)] if { var(txn.backend) -m found }

# Only requests of services that ask for compressed answers take this way round.
backend rollcall:compressed from http
  http-request set-timeout server var(txn.timeout) if { var(txn.timeout) -m found }
  filter compression
  compression algo gzip
  compression type text/ application/json application/javascript application/xml image/svg+xml
  http-request set-header rollcall-backend %[var(txn.backend)]
  http-response set-var-fmt(txn.via) :%[res.hdr(rollcall-node)]
  http-reuse never
  server loop abns@rollcall-compressed send-proxy-v2

frontend compressed from http
  bind abns@rollcall-compressed accept-proxy
  http-request set-var(txn.backend) req.hdr(rollcall-backend)
  http-request del-header rollcall-backend
  http-request lua.read_backend_settings if { var(txn.backend),concat(=SET),map_str({{routesFile}}) -m found }
  http-response set-header rollcall-node %s
  use_backend %[var(txn.backend)]

# How often each client has asked a service that limits it.
backend rollcall:rates from http
  stick-table type string len 128 size 100k expire 10s store http_req_rate(10s)

`;
