-- Picks servers where HAProxy's round robin does not apply.
local balance = {}

function balance.is_up(server) return server:get_stats().status:match('^UP') ~= nil end

-- Returns the name of the server for a service with the `balance` setting.
function balance.choose_server(txn)
  local method = txn:get_var('txn.balance')
  local proxy = core.backends[txn:get_var('txn.backend')]
  local key = method == 'client' and txn.sf:src() or method == 'path' and txn.sf:path()
  local servers, converters = proxy and proxy.servers or {}, txn.c
  -- Reading a server's state costs far more than ranking it, so only the winner's is read.
  local down = {}
  while true do
    local best_name, best_server, best_rank
    for name, server in pairs(servers) do
      if not down[name] then
        -- Rendezvous hashing moves few keys when a server comes or goes.
        local rank = key and converters:crc32(key .. ' ' .. name, 1) or -(server:get_cur_sess() + server:get_pend_conn())
        if not best_name or rank > best_rank or rank == best_rank and name < best_name then
          best_name, best_server, best_rank = name, server, rank
        end
      end
    end
    if not best_name or balance.is_up(best_server) then return best_name or '' end
    down[best_name] = true
  end
end

local turns = {}

-- Returns the address of the backend's next server that is up, in rotation, or nil if there is none.
function balance.next_address(backend)
  local proxy = core.backends[backend]
  local servers = {}
  for _, server in pairs(proxy and proxy.servers or {}) do table.insert(servers, server) end
  for _ = 1, #servers do
    turns[backend] = (turns[backend] or 0) % #servers + 1
    local server = servers[turns[backend]]
    if balance.is_up(server) then return server:get_addr() end
  end
  return nil
end

return balance
