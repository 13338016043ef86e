-- Selects the requests that pass through nginx, for a service with the `buffering` setting.
local buffering = {}

-- nginx's own limit, in buffering/nginx-configuration.ts.
local BODY_BYTES_MAX = 1 << 30
-- HEAD has nothing to buffer, and nginx rejects the others.
local UNBUFFERED_METHODS = { HEAD = true, TRACE = true, CONNECT = true }

-- These protocols send in both directions at once, and gRPC needs the trailers that nginx drops.
local function is_stream(txn)
  local content_type = (txn.f:req_fhdr('content-type') or ''):lower()
  if txn.f:req_fhdr_cnt('upgrade') > 0 then return true end
  return content_type:find('^application/grpc') or content_type:find('^application/connect%+')
end

function buffering.prepare(txn)
  if UNBUFFERED_METHODS[txn.sf:method()] or txn.f:req_fhdr_cnt('host') == 0 or is_stream(txn) then return end
  if (tonumber(txn.sf:req_fhdr('content-length')) or 0) <= BODY_BYTES_MAX then txn:set_var('txn.buffer', true) end
end

return buffering
