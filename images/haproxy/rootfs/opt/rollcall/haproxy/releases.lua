-- During a deploy, a page of one release requests hashed assets that the other release lacks. haproxy.cfg then sends such
-- requests through its second hop, which can repeat them. The handler lists each server's release (routes/releases.ts).
local balance = require('balance')
local delays = require('delays')
local routes = require('routes')

local releases = {}

-- Documents and data, such as .html, .pdf and .json, are left out, because a release may hide them on purpose.
local ASSET_EXTENSIONS = {}
for extension in ('js mjs cjs css map wasm woff woff2 ttf otf eot avif gif ico jpeg jpg png svg webp'):gmatch('%S+') do
  ASSET_EXTENSIONS[extension] = true
end

-- Only the path decides, because a client chooses its headers. Some servers ignore what follows a semicolon.
local function is_asset(path) return ASSET_EXTENSIONS[path:lower():match('^[^;]*%.(%w+)$')] end

-- Sets txn.retry to the backend that repeats the request, if it can be repeated. Other requests are only timed.
function releases.prepare_retry(txn, settings)
  local method = txn.sf:method()
  if method ~= 'GET' and method ~= 'HEAD' then return delays.include_write(txn) end
  local scope = settings['retry-404'] or 'assets'
  if scope == 'off' or scope == 'assets' and not is_asset(txn.sf:path()) then return end
  if txn.f:req_fhdr_cnt('upgrade') > 0 then return end
  -- A process that is stopping has closed the listener of the second hop.
  if txn.sf:stopping() ~= '0' then return end
  txn:set_var('txn.retry', txn:get_var('txn.compress') and 'rollcall:retried-compressed' or 'rollcall:retried')
end

-- Sets txn.other to a server of another release than the one that responded with 404, or of that one again for the third
-- attempt. A drained server is the last resort.
function releases.choose(txn)
  local backend, missed = txn:get_var('txn.backend'), txn.f:sc1_get_gpt0()
  local is_third = txn.f:sc1_http_req_cnt() > 2
  local proxy = core.backends[backend]
  local up, drained = {}, {}
  for name, server in pairs(proxy and proxy.servers or {}) do
    local release, state = (routes.exact('RELEASE:' .. backend .. '/' .. name) or ''):match('^(%d+):(%a+)$')
    if release and (tonumber(release) == missed) == is_third then
      if state == 'drained' then table.insert(drained, name) elseif balance.is_up(server) then table.insert(up, name) end
    end
  end
  local choices = #up > 0 and up or drained
  if #choices == 0 then return end
  txn:set_var('txn.other', choices[math.random(#choices)])
  if #up == 0 then txn:set_var('txn.other_is_drained', true) end
end

return releases
