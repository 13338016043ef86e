-- The balancer's own responses.
local config = require('config')
local headers = require('headers')
local settings_for = require('settings')

local pages = {}

-- A page must fit into a buffer of HAProxy's default size.
local PAGE_BYTES_MAX = 14000

local TEXTS = {
  ['502'] = { 'Bad gateway', 'The service did not send a valid response. Please try again.' },
  ['503'] = { 'Service unavailable', 'This service is temporarily unavailable. Please try again shortly.' },
  ['504'] = { 'Gateway timeout', 'The service took too long to respond.' },
  maintenance = { 'Maintenance', 'This service is down for maintenance and will be back shortly.' },
}
-- The 503 page for a request without a route. The URL may be wrong, or its service may not have started yet.
local NO_ROUTE = { 'Service unavailable', 'No service is available at this address. Check the URL, or try again later.' }

local function read_file(name)
  local file = io.open(config.pages_directory .. name .. '.html')
  local text = file and file:read('a')
  if file then file:close() end
  return text and #text <= PAGE_BYTES_MAX and text or nil
end

-- Reading a file blocks the thread, so each page is read at most once per second.
local cached, cached_at = {}, 0

local function read_custom(name)
  local now = core.now().sec
  if now ~= cached_at then cached, cached_at = {}, now end
  if cached[name] == nil then cached[name] = read_file(name) or false end
  return cached[name]
end

-- Returns the page for a status or for 'maintenance': SERVICE/NAME.html, else NAME.html, else the built-in one.
function pages.html(name, backend)
  local service = (backend or ''):gsub('^tcp:', '')
  -- A service name contains no slash and starts with a letter or digit, so it cannot leave the directory.
  local custom = service ~= '' and read_custom(service .. '/' .. name) or read_custom(name)
  if custom then return custom end
  local title, text = table.unpack(name == '503' and service == '' and NO_ROUTE or TEXTS[name] or TEXTS['503'])
  return '<!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">'
    .. '<meta name="color-scheme" content="light dark"><title>' .. title .. '</title>'
    .. '<body style="font:1.1rem/1.5 system-ui,sans-serif;max-width:32rem;margin:20vh auto;padding:0 1rem">'
    .. '<h1>' .. title .. '</h1><p>' .. text .. '</p></body></html>\n'
end

-- Sends a response and stops the calling action: like the functions below, this one never returns.
-- `groups` maps each lowercase header name to a list of values.
function pages.send(txn, status, body, groups)
  local all = groups or {}
  if body ~= '' then all['content-type'] = all['content-type'] or { 'text/html; charset=utf-8' } end
  all['cache-control'] = all['cache-control'] or { 'no-store' }
  -- Never move this to an http-after-response action: txn:done() runs those inside the current one, which crashes HAProxy.
  if txn:get_var('txn.answer') then headers.change_groups(all, headers.response_changes(txn, settings_for(txn))) end
  local reply = txn:reply({ status = status, headers = all })
  -- The constructor would cut a compressed body at its first NUL byte.
  reply.body = body
  txn:done(reply)
end

function pages.send_page(txn, status, name, groups)
  pages.send(txn, status, pages.html(name or tostring(status), txn:get_var('txn.backend')), groups)
end

function pages.send_text(txn, status, text, groups)
  local all = groups or {}
  all['content-type'] = { 'text/plain' }
  pages.send(txn, status, text .. '\n', all)
end

return pages
