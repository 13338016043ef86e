-- HAProxy logs a request only when it is over, which is too late for a deploy. This reports the requests that are still
-- waiting for their response to the handler (requests/notice-line.ts), through the backend's log.
local hung_nodes = require('hung-nodes')

local delays = {}

local NOTICES = {
  { name = 'delayed', ms = 2000, if_abandoned = 'abandoned' },
  { name = 'unfinished', ms = 15000, if_abandoned = 'abandoned-late' },
}

local function send(txn, event)
  -- Over HTTP/2, the URI is absolute.
  local path = txn.sf:capture_req_uri():gsub('^%a+://[^/]*', ''):match('^[^?]*')
  txn:Info(table.concat({ event, txn.sf:srv_name(), txn.sf:capture_req_method(), path }, ' '))
end

local function report(txn, since)
  local sent = txn:get_var('txn.notices') or 0
  local notice = NOTICES[sent + 1]
  if not notice then return end
  if txn.f:date(0, 'ms') - since < notice.ms then return end
  txn:set_var('txn.notices', sent + 1)
  send(txn, notice.name)
end

-- A client that leaves aborts its request. After a second hop, the log line then lacks the node.
local function report_if_abandoned(txn)
  local last = NOTICES[txn:get_var('txn.notices') or 0]
  if last and txn.res:input() == 0 and not txn.req:may_recv() then send(txn, last.if_abandoned) end
end

-- Extends hung_nodes.watch, which yields for as long as the request waits at its first node.
function delays.watch(txn)
  -- Most requests get here twice, when they are sent and with their response, so those calls do the least possible.
  if txn.res:input() > 0 and not txn:get_var('txn.moved') then return act.CONTINUE end
  local since = txn:get_var('txn.sent_at')
  if not since then
    txn:set_var('txn.sent_at', txn.f:date(0, 'ms'))
    return txn.res:may_recv() and hung_nodes.check_later() or act.CONTINUE
  end
  local result = hung_nodes.watch(txn)
  if result == act.YIELD then report(txn, since) else report_if_abandoned(txn) end
  return result
end

-- Has a POST or PATCH watched as well, unless it is still uploading. It must never move to another node.
function delays.include_write(txn)
  local method = txn.sf:method()
  if method ~= 'POST' and method ~= 'PATCH' or txn.sf:internal_htx_has_eom() ~= '1' then return end
  txn:set_var('txn.watched', true)
  txn:set_var('txn.pinned', true)
end

return delays
