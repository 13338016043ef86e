-- Picks servers where HAProxy's round robin does not apply.
local server_list = require('server-lists')

local balance = {}

-- Clients and paths are hashed into this many buckets, and each bucket's server is computed once.
local BUCKETS = 16384
-- least-connections compares this many servers per request, in rotation.
local SAMPLE_SIZE = 16

-- The server of a blocked app may be up, with weight 0.
function balance.is_up(server) return server:get_weight() > 0 and server:get_stats().status:match('^UP') ~= nil end

-- Returns the server, or nil if it is down or has been deleted since it was listed.
local function if_up(servers, name)
  local server = name and servers[name]
  return server and balance.is_up(server) and server or nil
end

-- Returns the name with the highest rank. Reading a server's state costs far more than ranking it, so only the winner's
-- is read.
local function best_up(servers, names, rank_of)
  local down = {}
  while true do
    local best_name, best_rank
    for _, name in ipairs(names) do
      local rank = not down[name] and rank_of(name)
      if rank and (not best_name or rank > best_rank) then best_name, best_rank = name, rank end
    end
    if not best_name or if_up(servers, best_name) then return best_name, next(down) == nil end
    down[best_name] = true
  end
end

-- Rendezvous hashing moves few buckets when a server comes or goes.
local function by_key(txn, servers, list, key)
  local bucket = txn.c:crc32(key, 1) % BUCKETS
  list.by_bucket = list.by_bucket or {}
  if if_up(servers, list.by_bucket[bucket]) then return list.by_bucket[bucket] end
  local name, is_first_choice = best_up(servers, list.names, function(each) return txn.c:crc32(bucket .. ' ' .. each, 1) end)
  -- A substitute is not kept, so that the bucket returns with its server.
  if is_first_choice then list.by_bucket[bucket] = name end
  return name
end

local function next_name(list, turn)
  turn = turn or 'turn'
  list[turn] = (list[turn] or 0) % #list.names + 1
  return list.names[list[turn]]
end

local function least_busy(servers, list)
  local function idleness(name)
    local server = servers[name]
    return server and -(server:get_cur_sess() + server:get_pend_conn())
  end
  local sample = {}
  for index = 1, #list.names > SAMPLE_SIZE and SAMPLE_SIZE or 0 do sample[index] = next_name(list) end
  return best_up(servers, sample, idleness) or best_up(servers, list.names, idleness)
end

-- Returns the name of the server for a service with the `balance` setting.
function balance.choose_server(txn)
  local method, backend = txn:get_var('txn.balance'), txn:get_var('txn.backend')
  local proxy = core.backends[backend]
  if not proxy then return '' end
  local list = server_list(txn, backend)
  local key = method == 'client' and txn.sf:src() or method == 'path' and txn.sf:path()
  if key then return by_key(txn, proxy.servers, list, key) or '' end
  return least_busy(proxy.servers, list) or ''
end

-- Returns the address and name of the backend's next server that is up, in rotation, or nil if there is none. Optionally,
-- `turn` names a separate rotation, and `is_excluded(name)` skips servers.
function balance.next_address(txn, backend, turn, is_excluded)
  local proxy = core.backends[backend]
  if not proxy then return nil end
  local list = server_list(txn, backend)
  for _ = 1, #list.names do
    local name = next_name(list, turn)
    local server = not (is_excluded and is_excluded(name)) and if_up(proxy.servers, name)
    if server then return server:get_addr(), name end
  end
  return nil
end

return balance
