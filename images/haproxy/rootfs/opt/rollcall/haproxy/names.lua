-- Calls to a name holder's sockets, each named SERVICE:PORT. See routes/named-ports.ts for their entries in the route map.
local balance = require('balance')
local routes = require('routes')

local names = {}

local POLL_MS = 20
-- After this much silence, a separate connection finds out whether the app speaks first, as in SMTP.
local PROBE_AFTER_MS = 50
local GREETING_VALID_MS = 60000
-- How long the rest of a request line may take.
local PARTIAL_MS = 250
-- How long both sides may stay silent.
local SILENCE_MS = 5000

-- By socket: the running `probe`, `greeted_at`, and `http_version`.
local ports = {}

local function now_ms()
  local now = core.now()
  return now.sec * 1000 + now.usec // 1000
end

-- Returns the IP address and the name of the next node that has the socket's port.
local function next_node(txn, purpose)
  local socket = txn.sf:so_name()
  local function lacks_port(node) return routes.exact('NO-PORT:' .. socket .. '/' .. node) end
  local address, node = balance.next_address(txn, txn:get_var('txn.backend'), purpose .. socket, lacks_port)
  return address and address:match('^%[?(.-)%]?:%d+$'), node
end

-- An HTTP/2 SETTINGS frame is no greeting, and neither is an HTTP error: their clients do not wait for them.
local function is_greeted(socket)
  local start = socket:receive(1)
  if start == '\0' or start == 'H' then start = start .. (socket:receive(3) or '') end
  return start ~= nil and start ~= '' and start ~= 'HTTP' and not start:match('^\0\0.\4')
end

local function start_probe(txn, port)
  local address, number = next_node(txn, 'probe '), txn.f:dst_port()
  if not address then return end
  txn:set_var('txn.probed', true)
  local probe = {}
  port.probe = probe
  core.register_task(function()
    if port.probe ~= probe then return end
    local socket = core.tcp()
    socket:settimeout(SILENCE_MS / 1000)
    if socket:connect(address:find(':') and '[' .. address .. ']' or address, number) and port.probe == probe then
      probe.socket = socket
      if is_greeted(socket) then port.greeted_at = now_ms() end
    end
    if port.probe == probe then port.probe = nil end
    socket:close()
  end)
end

-- An idle connection may occupy one of the app's workers.
local function stop_probe(port)
  local socket = port.probe and port.probe.socket
  port.probe = nil
  if socket then socket:close() end
end

-- Returns nil if more data may still make it a request line.
local function protocol_of(data)
  if data:match('^PRI %* HTTP/2%.0\r\n') then return 'h2' end
  if data:match('^[%u-]+ %S+ HTTP/1%.[01]\r?\n') then return 'h1' end
  if data:match('^[%u-]+ ?$') or data:match('^[%u-]+ [/*h]') and not data:find('\n', 1, true) then return nil end
  return 'tcp'
end

local function ms_since(txn, variable)
  if not txn:get_var(variable) then txn:set_var(variable, now_ms()) end
  return now_ms() - txn:get_var(variable)
end

-- Returns nil to wait. Silence alone proves nothing, because HTTP clients connect ahead of time, or stall under load.
local function detect(txn, port)
  if txn.req:input() > 0 then
    return protocol_of(txn.req:data(0, txn.req:input())) or ms_since(txn, 'txn.partial_at') > PARTIAL_MS and 'tcp' or nil
  end
  if not txn.req:may_recv() or port.greeted_at and now_ms() - port.greeted_at < GREETING_VALID_MS then return 'tcp' end
  local silent_ms = ms_since(txn, 'txn.silent_at')
  if silent_ms > SILENCE_MS then return port.http_version or 'tcp' end
  if silent_ms > PROBE_AFTER_MS and not port.probe and not txn:get_var('txn.probed') then start_probe(txn, port) end
end

-- Sets sess.protocol to h1, h2 or tcp. HAProxy calls the action again as soon as data arrives.
function names.detect_protocol(txn)
  local socket = txn.sf:so_name()
  local port = ports[socket] or {}
  ports[socket] = port
  local protocol = detect(txn, port)
  if not protocol then
    act.wake_time(POLL_MS)
    return act.YIELD
  end
  if txn:get_var('txn.probed') then stop_probe(port) end
  if protocol ~= 'tcp' then port.http_version = protocol end
  txn:set_var('sess.protocol', protocol)
  return act.CONTINUE
end

-- Sets txn.node and txn.address, for a call that the service's backend cannot carry.
function names.choose_node(txn)
  local address, node = next_node(txn, 'call ')
  if not address then return end
  txn:set_var('txn.address', address)
  txn:set_var('txn.node', node)
end

return names
