-- Caches the names of each backend's servers, because listing them takes longer the more there are.
local lists = {}

-- Returns { names = { ... } }, sorted. The list is read again each second, and whenever the number of servers that are up
-- changes. The same table is returned until the names differ, so a caller can keep results in it.
return function(txn, backend)
  local list, second, up = lists[backend], core.now().sec, txn.c:nbsrv(backend)
  if list and list.second == second and list.up == up then return list end
  local proxy, names = core.backends[backend], {}
  for name in pairs(proxy and proxy.servers or {}) do table.insert(names, name) end
  table.sort(names)
  local id = table.concat(names, ' ')
  if not list or list.id ~= id then
    list = { id = id, names = names }
    lists[backend] = list
  end
  list.second, list.up = second, up
  return list
end
