-- Applies a service's settings to requests and TCP connections, in the order of the catalogue in @rollcall/service-settings.
--
-- haproxy.cfg sets txn.settings before it calls these actions, and rejects the request unless they have removed it. So an
-- error anywhere in the Lua code lets nobody past a guard.
local basic_auth = require('basic-auth')
local body_limit = require('body-limit')
local buffering = require('buffering')
local clients = require('clients')
local delays = require('delays')
local etags = require('etags')
local forward_auth = require('forward-auth')
local guarded_paths = require('guarded-paths')
local headers = require('headers')
local pages = require('pages')
local preflight = require('preflight')
local releases = require('releases')
local rewrites = require('rewrites')
local settings_for = require('settings')

local requests = {}

local function is_admitted(txn, settings) return not settings.closed and clients.is_allowed(txn, settings['allow-from']) end

local function apply(txn, settings)
  if settings.maintenance then pages.send_page(txn, 503, 'maintenance', { ['retry-after'] = { '60' } }) end
  if settings['check-path'] and guarded_paths.is_disguised(txn) then pages.send_text(txn, 400, 'The path is ambiguous.') end
  if not is_admitted(txn, settings) then pages.send_text(txn, 403, 'Access is denied.') end
  if settings['rate-limit'] and clients.is_over_limit(txn, settings['rate-limit']) then
    pages.send_text(txn, 429, 'Too many requests.', { ['retry-after'] = { '10' } })
  end
  rewrites.redirect(txn, settings)
  local is_anonymous = settings['basic-auth'] and preflight.is_one(txn)
  if is_anonymous then
    preflight.admit(txn, settings)
  elseif settings['basic-auth'] then
    basic_auth(txn, settings['basic-auth'])
  end
  if settings['forward-auth'] then forward_auth(txn, settings['forward-auth'], settings['forward-auth-headers']) end
  if settings['max-body'] then body_limit.check(txn, tonumber(settings['max-body'])) end
  if settings['path-prefix'] then rewrites.strip_prefix(txn, settings) end
  if settings.host then txn.http:req_set_header('host', settings.host) end
  -- These headers often carry credentials.
  if not is_anonymous then headers.change(txn, 'req', settings['request-header']) end
  if settings.compression == 'on' then etags.restore(txn) end
  txn:unset_var('txn.settings')
end

-- Sets the variables that the rules of the service's backend read.
local function configure_backend(txn, settings)
  if settings.timeout then txn:set_var('txn.timeout', tonumber(settings.timeout)) end
  if settings['idle-timeout'] then txn:set_var('txn.idle_timeout', tonumber(settings['idle-timeout'])) end
  local is_balanced = settings.balance and settings.balance ~= 'round-robin'
  if is_balanced then txn:set_var('txn.balance', settings.balance) end
  -- A cookie would override the choice of server.
  if is_balanced or settings.sticky == 'off' then txn:set_var('txn.unsticky', true) end
end

function requests.check_connection(txn)
  local settings = settings_for(txn)
  configure_backend(txn, settings)
  if not settings.maintenance and is_admitted(txn, settings) then txn:unset_var('txn.settings') end
end

function requests.read_settings(txn)
  local settings = settings_for(txn)
  -- A process that is stopping has closed the listener of the second hop.
  if settings.compression == 'on' and txn.sf:stopping() == '0' then txn:set_var('txn.compress', true) end
  configure_backend(txn, settings)
  if settings['in-deploy'] then releases.prepare_retry(txn, settings) end
  if settings.buffering == 'on' then buffering.prepare(txn) end
  if #settings['response-header'] > 0 then txn:set_var('txn.answer', true) end
  if not settings['rate-limit'] then return apply(txn, settings) end
  -- A rule counts the request under this key, and then calls apply_settings.
  txn:set_var('txn.client', txn:get_var('txn.backend') .. '|' .. clients.id(txn))
end

function requests.apply_settings(txn) apply(txn, settings_for(txn)) end

-- For a request that has taken the second hop, and has already passed the guards.
function requests.read_backend_settings(txn)
  local settings = settings_for(txn)
  configure_backend(txn, settings)
  if settings['in-deploy'] and txn.sf:fe_name() == 'second-hop' then delays.include_write(txn) end
end

-- For a call by name, to which no guard applies.
function requests.read_internal_settings(txn)
  local settings = settings_for(txn)
  configure_backend(txn, settings)
  if settings['in-deploy'] then releases.prepare_retry(txn, settings) end
end

return requests
