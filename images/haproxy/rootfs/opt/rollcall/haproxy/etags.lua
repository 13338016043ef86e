-- Compression makes a strong ETag weak, and a weak one never satisfies If-Match (RFC 9110, 13.1.1). haproxy.cfg marks those
-- tags, so that they can be told from an app's own weak ones when they return.
local etags = {}

-- If-Range is left out, because a range of the original cannot continue a compressed download.
local CONDITIONS = { 'if-match', 'if-none-match' }
-- Some clients remove the W/.
local MARKED = 'W?/?"([^"]*)%-rollcall%-gzip"'

-- Puts the app's own tags back into a conditional request.
function etags.restore(txn)
  for _, name in ipairs(CONDITIONS) do
    local lines = {}
    for index = 1, txn.f:req_fhdr_cnt(name) do lines[index] = txn.sf:req_fhdr(name, index) end
    local restored, count = table.concat(lines, ', '):gsub(MARKED, '"%1"')
    if count > 0 then
      txn.http:req_set_header(name, restored)
      txn:set_var('txn.marked_etag', true)
    end
  end
end

return etags
