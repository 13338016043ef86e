-- Watches a request while it waits for its response. The handler marks hung servers in the route map (servers/reachability.ts).
local routes = require('routes')

local hung_nodes = {}

local CHECK_INTERVAL_MS = 1000

local function count_checks(txn)
  local server, before = txn.sf:be_name() .. '/' .. txn.sf:srv_name(), txn:get_var('txn.hung_checks')
  if routes.exact('HUNG:' .. server) then return (before or 0) + 1 end
  -- A request that a blocked app has not read cannot be what blocks it, so it moves at once. No report covers a new request.
  local is_new = not before and not txn:get_var('txn.sent_at')
  return not is_new and routes.exact('UNREAD:' .. server .. ':' .. txn.sf:bc_src_port()) and 2 or 0
end

function hung_nodes.check_later()
  act.wake_time(CHECK_INTERVAL_MS)
  return act.YIELD
end

-- Counts in txn.hung_checks how many checks in a row have found the server hung. At two, a rule closes the connection.
-- HAProxy calls the action again after the interval, and as soon as the server responds or closes.
function hung_nodes.watch(txn)
  -- A request moves only once, because it may be what makes its node hang.
  local is_waiting = not txn:get_var('txn.moved') and txn.res:input() == 0 and txn.res:may_recv()
  local checks = is_waiting and count_checks(txn) or 0
  -- Closing an HTTP/2 connection would also abort the other requests on it.
  if checks > 0 and (txn.f:bc_http_major() ~= 1 or txn:get_var('txn.pinned')) then checks = 0 end
  txn:set_var('txn.hung_checks', checks)
  if checks >= 2 then txn:set_var('txn.moved', true) end
  if not is_waiting or checks >= 2 then return act.CONTINUE end
  return hung_nodes.check_later()
end

return hung_nodes
