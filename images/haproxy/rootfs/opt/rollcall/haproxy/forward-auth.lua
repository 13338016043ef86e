-- The `forward-auth` setting: another service sees the request without its body, and allows it with a 2xx.
local balance = require('balance')
local get = require('http-client')
local headers = require('headers')
local pages = require('pages')
local waiting = require('waiting')

local DEFAULT_IDENTITY = { 'remote-*', 'x-auth-*', 'x-authentik-*' }
-- The request may be what crashes the service.
local SENDS_MAX = 2
-- HAProxy's checks mark a server that refuses connections as down within 4 s. After that, the request waits for another.
local CONNECT_RETRY_SECONDS, RETRY_MS = 6, 50

local function set_of(names)
  local set = {}
  for name in names:gmatch('%S+') do set[name] = true end
  return set
end

local CONNECTION = set_of('connection keep-alive proxy-connection te trailer transfer-encoding upgrade expect content-length')
-- Authentication services read the original URL from these, so a client must not be able to set them.
local ORIGINAL = set_of('x-original-url x-original-uri x-original-method x-rewrite-url')
-- The balancer has already replaced the client's.
local OWN = set_of('x-forwarded-for x-forwarded-proto x-forwarded-host x-forwarded-port x-real-ip')
local CREDENTIALS = set_of('authorization cookie')

-- Some apps treat `_` and `.` in a header name as `-`.
local function normalize(name) return (name:gsub('[_.]', '-')) end

local function matches(name, patterns)
  if OWN[name] then return false end
  local normal = normalize(name)
  for _, each in ipairs(patterns) do
    local pattern = normalize(each)
    if pattern == normal or pattern:sub(-1) == '*' and normal:sub(1, #pattern - 1) == pattern:sub(1, -2) then return true end
  end
  return false
end

-- Removes the client's identity headers from the request, and returns the headers for the authentication service.
local function prepare(txn, service, identity)
  local list = {}
  for _, header in ipairs(headers.parse(txn.sf:req_hdrs())) do
    local name = header.name
    local is_identity = matches(name, identity) or matches(name, DEFAULT_IDENTITY)
    if is_identity then txn.http:req_del_header(name) end
    local is_dropped = CONNECTION[name] or ORIGINAL[normalize(name)] or name:match('^content%-')
    if CREDENTIALS[name] or not (is_identity or is_dropped) then table.insert(list, header) end
  end
  local function add(name, value) table.insert(list, { name = name, value = value }) end
  local method, uri = txn.sf:method(), txn.sf:pathq()
  if not headers.first(list, 'host') then add('host', service) end
  add('x-forwarded-method', method)
  add('x-forwarded-uri', uri)
  add('x-original-method', method)
  add('x-original-url', txn:get_var('txn.proto') .. '://' .. (txn:get_var('txn.host') or '') .. uri)
  return list
end

local function ask(txn, service, target, list)
  local sends, deadline = 0, core.now().sec + CONNECT_RETRY_SECONDS
  repeat
    local address = balance.next_address(txn, service)
    if not address then
      waiting.for_server(txn, service)
      address = balance.next_address(txn, service)
      if not address then return nil end
    end
    local response, was_sent = get(address, target, list)
    if response then return response end
    if was_sent then sends = sends + 1 end
    core.msleep(RETRY_MS)
  until sends >= SENDS_MAX or not was_sent and core.now().sec >= deadline and txn.c:nbsrv(service) > 0
  return nil
end

local function copy_identity(txn, response, identity)
  local function is_copied(name) return name ~= 'set-cookie' and matches(name, identity) end
  for name, values in pairs(headers.group(response.headers, is_copied)) do
    for _, value in ipairs(values) do txn.http:req_add_header(name, value) end
    -- HAProxy silently drops a header that does not fit, and an app must never see part of an identity.
    if txn.f:req_fhdr_cnt(name) ~= #values then pages.send_page(txn, 502) end
  end
end

-- A service that refreshes a session sets cookies on its 2xx. They are added to whichever response the client gets.
local function keep_cookies(txn, response)
  local cookies = headers.group(response.headers, function(name) return name == 'set-cookie' end)['set-cookie']
  if not cookies then return end
  txn:set_var('txn.auth_cookies', table.concat(cookies, '\n'))
  txn:set_var('txn.answer', true)
end

-- Returns only if the service at `endpoint` (SERVICE/PATH) allows the request.
return function(txn, endpoint, named_headers)
  local service, target = endpoint:match('^([^/]+)(/.*)$')
  local identity = named_headers or DEFAULT_IDENTITY
  local response = ask(txn, service, target, prepare(txn, service, identity))
  if not response then pages.send_page(txn, 503) end
  if response.status >= 300 then
    local function is_kept(name) return not CONNECTION[name] and (response.body or name ~= 'content-encoding') end
    pages.send(txn, response.status, response.body or '', headers.group(response.headers, is_kept))
  end
  keep_cookies(txn, response)
  copy_identity(txn, response, identity)
end
