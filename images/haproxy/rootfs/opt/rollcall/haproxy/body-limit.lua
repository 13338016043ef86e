-- The `max-body` setting. Only a filter can count a body of unknown length, and a filter costs every request of its backend.
-- So just those requests take a second hop, through a backend that has the filter.
local pages = require('pages')

local body_limit = {}

-- Returns only if the body is within the limit so far.
function body_limit.check(txn, limit)
  local is_complete = txn.sf:internal_htx_has_eom() == '1'
  local length = is_complete and txn.f:req_body_len() or tonumber(txn.sf:req_fhdr('content-length'))
  if length and length > limit then pages.send_text(txn, 413, 'The request body is too large.') end
  if length then return end
  -- A custom template may lack the backend.
  if not core.backends['rollcall:limited'] then pages.send_text(txn, 411, 'A Content-Length header is required.') end
  txn:set_var('txn.max_body', limit)
end

local Filter = { id = 'request body limit', flags = filter.FLT_CFG_FL_HTX }
Filter.__index = Filter
body_limit.Filter = Filter

function Filter.new() return setmetatable({ bytes = 0, has_response = false }, Filter) end

function Filter:http_headers(_, message)
  if message:is_resp() then
    self.has_response = self.has_response or tonumber(message:get_stline().code) >= 200
  else
    filter.register_data_filter(self, message.channel)
  end
end

-- The app's connection is closed before the last chunk, so it cannot mistake what it has received for the whole body.
function Filter:http_payload(txn, message)
  local limit, size = txn:get_var('txn.max_body'), message:input()
  -- The size includes trailers and an end marker. Only a copy of the data tells their share, so it is made at the limit only.
  self.bytes = self.bytes + (self.bytes + size <= limit and size or #(message:body(0, -1) or ''))
  if self.bytes <= limit then return size end
  -- HAProxy drops the body of a filter's reply but keeps its Content-Length (3.0.11), which clients report as a broken response.
  if not self.has_response then pages.send(txn, 413, '') end
  return filter.ERROR
end

return body_limit
