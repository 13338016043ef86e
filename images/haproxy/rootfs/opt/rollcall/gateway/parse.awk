# Parses the table of host names, whose format is in docs/internals/gateway.md.

function reject(line, why) {
  print "line " line ": " why > "/dev/stderr"
  is_rejected = 1
  exit 1
}

function require(condition, why) {
  if (!condition) reject(NR, why)
}

function once(what) {
  if (what in line_of) reject(NR, "\"" what "\" is already on line " line_of[what])
  line_of[what] = NR
}

function is_host(text) {
  return length(text) <= 253 && text ~ /^(\*\.)?[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_-]+)*$/
}

# HAProxy checks the groups of an IPv6 address.
function is_network(text,   parts, count, i) {
  count = split(text, parts, "/")
  if (text ~ /^[0-9a-fA-F]*:[0-9a-fA-F:.]+(\/[0-9]+)?$/) return count == 1 || parts[2] + 0 <= 128
  if (text !~ /^[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+(\/[0-9]+)?$/) return 0
  count = split(text, parts, "[./]")
  for (i = 1; i <= count; i++) if (parts[i] + 0 > (i == 5 ? 32 : 255)) return 0
  return 1
}

BEGIN {
  header_kb = 32
  form["http"] = form["https"] = "HOLDER"
  form["app"] = "NAME"
  form["host"] = "HOST APP"
  form["default"] = form["half-close"] = "APP"
  form["headers"] = "KIB APP"
  form["proxy"] = "NETWORK"
}

NR == 1 { sub("^\357\273\277", "") }
{ sub(/[ \t\r]*(#.*)?$/, "") }
NF == 0 { next }

{
  require($1 in form, "\"" $1 "\" is not one of http, https, app, host, default, headers, half-close and proxy")
  require(NF == 1 + split(form[$1], words, " "), "expected \"" $1 " " form[$1] "\"")
  if (form[$1] ~ /APP$/) used_on[$NF] = NR
}

$1 == "http" || $1 == "https" {
  require($2 ~ /^[0-9a-fA-F:][0-9a-fA-F:.]*:[0-9]+$/ && length($2) <= 64, "\"" $2 "\" is not an address with a port")
  once($1)
  once($2)
  holder[$1] = $2
}

$1 == "app" {
  require($2 ~ /^[A-Za-z0-9][A-Za-z0-9_.-]*$/ && length($2) <= 63, "\"" $2 "\" is not the name of an app")
  once("app " $2)
  apps[++app_count] = $2 ""
}

$1 == "host" {
  host = tolower($2)
  require(is_host(host), "\"" $2 "\" is not a host name in ASCII, or a wildcard such as *.example.com")
  once("host " host)
  hosts[++host_count] = host
  owner[host] = $3 ""
}

$1 == "default" {
  once($1)
  default_app = $2 ""
}

$1 == "headers" {
  require($2 ~ /^[1-9][0-9]*$/ && $2 + 0 <= 256, "the header limit must be a number of KiB up to 256")
  if ($2 + 0 > header_kb) header_kb = $2 + 0
}

$1 == "half-close" { half_closes[$2] = 1 }

$1 == "proxy" {
  require(is_network($2), "\"" $2 "\" is not an address or a network such as 10.0.0.0/8")
  proxies = proxies $2 "\n"
}

END {
  if (is_rejected) exit 1
  for (app in used_on) if (!(("app " app) in line_of)) reject(used_on[app], "the line \"app " app "\" is missing")
}
