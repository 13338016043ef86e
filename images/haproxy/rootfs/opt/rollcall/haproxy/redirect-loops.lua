-- If an untrusted proxy forwards an HTTPS request over HTTP, the balancer or the app may redirect it to the URL that the
-- visitor has just requested. This reports such a response to the handler (requests/redirect-loops.ts).
--
-- One http-after-response action would see both kinds, but is unsafe: see pages.send.
local redirect_loops = {}

-- Returns the host without its port, and the path without the query.
local function split(url)
  local authority, path = url:match('^([^/?]*)([^?]*)')
  return authority:match('^[^:]*'):lower(), path
end

function redirect_loops.report(txn)
  local host = split(txn:get_var('txn.secure_url'))
  -- This level stays out of the access log.
  txn:Debug('redirect-loop ' .. host)
end

function redirect_loops.check_response(txn)
  local target = txn.sf:res_fhdr('location'):match('^https://(.*)$')
  if not target then return end
  local host, path = split(txn:get_var('txn.secure_url'))
  local target_host, target_path = split(target)
  if host == target_host and path == target_path then redirect_loops.report(txn) end
end

return redirect_loops
