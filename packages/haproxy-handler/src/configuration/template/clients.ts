import { ACCESS_LOG_FORMAT, REQUEST_LOG_FORMAT } from '../../requests/request-line.ts';

/** Where clients connect by HTTP and HTTPS, and what is known of each request. */
export const clients = `frontend clients from http
  bind *:{{webPort}}
{{#if ipv6}}
  bind :::{{webPort}} v6only
{{/if}}
{{#if https}}
  # The certificates change while HAProxy runs. A host without one gets no connection, rather than another host's.
{{#if passesTls}}
  # What the service of a host decrypts itself was left out before.
  bind abns@rollcall-tls-{{httpsPort}} accept-proxy ssl crt-list {{certificateList}} strict-sni alpn h2,http/1.1
{{else}}
  bind *:{{httpsPort}} ssl crt-list {{certificateList}} strict-sni alpn h2,http/1.1
{{#if ipv6}}
  bind :::{{httpsPort}} v6only ssl crt-list {{certificateList}} strict-sni alpn h2,http/1.1
{{/if}}
{{/if}}
{{#if http3Port}}
  bind quic4@:{{httpsPort}} ssl crt-list {{certificateList}} strict-sni alpn h3
{{#if ipv6}}
  bind quic6@:::{{httpsPort}} v6only ssl crt-list {{certificateList}} strict-sni alpn h3
{{/if}}
  # By this, clients learn of it.
  http-after-response set-header alt-svc 'h3=":{{http3Port}}"; ma=86400' if { ssl_fc }
{{/if}}
{{#if hstsSeconds}}
  http-after-response set-header strict-transport-security max-age={{hstsSeconds}} if { ssl_fc }
{{/if}}
{{/if}}
  # The handler counts all requests. The log has {{#if accessLog}}all, too{{else}}those that went wrong{{/if}}.
  log ring@rollcall:requests len 8192 format raw local0
{{#if accessLog}}
  log stdout len 8192 format raw local0
  log-format "${ACCESS_LOG_FORMAT}"
{{else}}
  log stdout len 8192 format raw local0 err
  option log-separate-errors
  log-format "${REQUEST_LOG_FORMAT}"
{{/if}}

{{#if trustedProxies}}
{{#if proxyProtocol}}
  tcp-request connection expect-proxy layer4 if { src{{#each trustedProxies}} {{network}}{{/each}} }
{{/if}}
  # Trusted proxies say for whom they ask: the last address in their list that is not one of them, of three at most.
  acl hop1-trusted req.hdr_ip(x-forwarded-for,-1){{#each trustedProxies}} {{network}}{{/each}}
  acl hop2-trusted req.hdr_ip(x-forwarded-for,-2){{#each trustedProxies}} {{network}}{{/each}}
  acl trusted var(txn.trusted) -m found
  http-request set-var(txn.trusted) bool(true) if { src{{#each trustedProxies}} {{network}}{{/each}} }
  http-request set-src req.hdr_ip(x-forwarded-for,-1) if trusted
  http-request set-src req.hdr_ip(x-forwarded-for,-2) if trusted hop1-trusted
  http-request set-src req.hdr_ip(x-forwarded-for,-3) if trusted hop1-trusted hop2-trusted
  http-request set-var(txn.proto) req.hdr(x-forwarded-proto,1),lower if trusted
  http-request set-var(txn.host) req.hdr(x-forwarded-host,1) if trusted
  http-request set-var(txn.port) req.hdr(x-forwarded-port,1) if trusted
{{/if}}
{{#if accessLog}}
  # An ID for each request, and for its trace, unless the client has sent one.
  unique-id-format %[uuid(4)]
  http-request set-var(txn.id) req.hdr(x-request-id)
  http-request set-var(txn.id) unique-id unless { var(txn.id) -m found }
  http-request set-header x-request-id %[var(txn.id)]
  http-request set-header traceparent 00-%[uuid(4),regsub(-,,g)]-%[uuid(4),regsub(-,,g),bytes(0,16)]-01 unless { req.hdr(traceparent) -m found }
  http-request set-var(txn.agent) req.hdr(user-agent)
  http-response set-var-fmt(txn.node) %s
  http-response set-var(txn.node) res.hdr(rollcall-node) if { var(txn.compress) -m found }
  # HAProxy's own 502 and 504 skip the rules above.
  http-after-response set-var(txn.node,ifnotexists) srv_name
{{#if accessLogQueries}}
  http-request set-var(txn.query) query
{{/if}}
{{/if}}
{{#if https}}
  # Certificate authorities check by HTTP that a host leads here. All balancers have one account, so each can answer.
  http-request return status 200 content-type text/plain lf-string "%[path,field(4,/)].{{acmeThumbprint}}" if { path -m reg ^/[.]well-known/acme-challenge/[A-Za-z0-9_-]+$ }
{{/if}}
  # The app learns who asks, and how. What clients write there themselves is dropped, also with _ for -.
  http-request del-header ^(forwarded|x[-_]forwarded.*|x[-_]real[-_]ip)$ -m reg
  http-request set-var(txn.proto,ifnotexists) ssl_fc,iif(https,http)
{{#if https}}
  # Only hosts that have a trusted certificate are in this map.
  http-request set-var(txn.https) req.hdr(host),host_only,rtrim(.),lower,map_str({{httpsHostsFile}}) if { var(txn.proto) -m str http }
  http-request set-var(txn.https_port) req.hdr(host),host_only,rtrim(.),lower,regsub(^[^.]+,*),map_str({{httpsHostsFile}}) if { var(txn.proto) -m str http } !{ var(txn.https) -m found }
  http-request set-var-fmt(txn.https) "%[req.hdr(host),host_only]%[var(txn.https_port),regsub(^:443\\$,)]" if { var(txn.https_port) -m found }
  http-request redirect code 308 prefix https://%[var(txn.https)] if { var(txn.https) -m found }
{{/if}}
  http-request set-var(txn.host,ifnotexists) req.hdr(host)
  http-request set-var(txn.port,ifnotexists) var(txn.host),port_only
  http-request set-var(txn.port) int(443) if { var(txn.port) -m int 0 } { var(txn.proto) -m str https }
  http-request set-var(txn.port) int(80) if { var(txn.port) -m int 0 }
  http-request add-header X-Forwarded-For %[src]
  http-request add-header X-Forwarded-Proto %[var(txn.proto)]
  http-request add-header X-Forwarded-Host %[var(txn.host)] if { var(txn.host) -m found }
  http-request add-header X-Forwarded-Port %[var(txn.port)]
  http-request add-header X-Real-IP %[src]

`;
