-- Guards that depend on the client's address: `allow-from` and `rate-limit`.
local config = require('config')
local routes = require('routes')
local waiting = require('waiting')

local clients = {}

-- An app starts alongside its handler, so its first requests can arrive before its node has joined.
local JOIN_SECONDS = 3
-- The period of the stick table in haproxy.cfg.
local RATE_SECONDS = 10

local rates_elsewhere = Map.new(config.rates_file, Map._str)
-- Separate from the requests that wait for a server, so that outsiders cannot take their places.
local wait_for_join = waiting.room(100)

-- Identifies a client by its IPv4 address or its IPv6 /64, which is the least that one subscriber has. The ipmask converter
-- ignores its IPv6 mask when Lua calls it (3.0.11).
function clients.id(txn)
  local address = txn.sf:src()
  local ipv4 = address:match('%d+%.%d+%.%d+%.%d+$')
  if ipv4 then return ipv4 end
  local _, groups = address:gsub('%x+', '')
  local expanded = address:gsub('::', ':' .. ('0:'):rep(8 - groups))
  return (expanded:match('%x+:%x+:%x+:%x+') or address) .. '::/64'
end

local function contains(networks, source)
  local address = core.parse_addr(source)
  for _, network in ipairs(networks) do
    if core.match_addr(address, network) then return true end
  end
  return false
end

local cloudflare_networks = {}

local function is_cloudflare(source)
  if #cloudflare_networks == 0 then
    -- HAProxy may interrupt this loop for another request, which must not see part of the list.
    local networks = {}
    for text in (routes.exact('NETWORKS:cloudflare') or ''):gmatch('[^,]+') do table.insert(networks, core.parse_addr(text)) end
    cloudflare_networks = networks
  end
  return source and contains(cloudflare_networks, source)
end

function clients.is_allowed(txn, list)
  if not list then return true end
  local source = txn.sf:src()
  if contains(list.networks, source) then return true end
  -- If Cloudflare is a trusted proxy, the source is already its visitor.
  if list.cloudflare and (is_cloudflare(source) or is_cloudflare(txn:get_var('txn.proxy'))) then return true end
  if not list.members then return false end
  local function is_member() return routes.exact('MEMBER:' .. source) ~= nil end
  wait_for_join(JOIN_SECONDS, is_member)
  return is_member()
end

-- Requires that a rule has counted the request under txn.client.
function clients.is_over_limit(txn, per_second)
  local count = txn.f:sc0_http_req_rate() + tonumber(rates_elsewhere:lookup(txn:get_var('txn.client')) or 0)
  return count > RATE_SECONDS * tonumber(per_second)
end

return clients
