-- What services have set for their requests. The handler has checked it, and writes it as name=value&name=value.

local map = Map.new(ROUTES_FILE, Map._str)
local rates_elsewhere = Map.new(RATES_FILE, Map._str)

-- The settings as tables, by their text: they are the same for thousands of requests.
local known, known_count = {}, 0

local function decode(text)
  return (text:gsub('%%(%x%x)', function(digits) return string.char(tonumber(digits, 16)) end))
end

local function parse(text)
  local settings = { ['request-header'] = {}, ['answer-header'] = {}, ['basic-auth'] = {} }
  for name, value in text:gmatch('([^=&]+)=([^&]*)') do
    value = decode(value)
    if name:match('%-header$') then
      local sign, header, rest = value:match('^(.)([^:]+):(.*)$')
      table.insert(settings[name], { sign = sign, name = header, value = rest })
    elseif name == 'basic-auth' then
      local user, salt, hash = value:match('^([^:]+):sha256:([^:]*):(%x+)$')
      settings[name][user] = { salt = salt, hash = hash }
    elseif name == 'allow-from' then
      local networks = {}
      for network in value:gmatch('[^,]+') do table.insert(networks, core.parse_addr(network)) end
      settings[name] = networks
    else
      settings[name] = value
    end
  end
  return settings
end

local function settings_of(txn)
  local text = map:lookup((txn:get_var('txn.backend') or '') .. '=SET')
  if not text then return nil end
  if not known[text] then
    if known_count >= 1000 then known, known_count = {}, 0 end
    known[text], known_count = parse(text), known_count + 1
  end
  return known[text]
end

local function may_connect(txn, settings)
  local networks = settings['allow-from']
  if not networks then return true end
  local client = core.parse_addr(txn.sf:src())
  for _, network in ipairs(networks) do
    if core.match_addr(client, network) then return true end
  end
  return false
end

core.register_action('check_connection', { 'tcp-req' }, function(txn)
  local settings = settings_of(txn) or {}
  if settings.balance and settings.balance ~= 'round-robin' then txn:set_var('txn.balance', settings.balance) end
  if not settings.maintenance and not settings.closed and may_connect(txn, settings) then txn:unset_var('txn.settings') end
end)

-- Empty where there is none.
local function header(txn, name)
  return txn.sf:req_hdr(name)
end

-- By HTTP's rules for the time of a check, which is that of the hash alone.
local function is_user(txn, users)
  local encoded = header(txn, 'authorization'):match('^[Bb]asic +(%S+)$')
  local name, password = (encoded and txn.c:b64dec(encoded) or ''):match('^([^:]*):(.*)$')
  local user = name and users[name]
  if not user then return false end
  return txn.c:hex(txn.c:sha2(user.salt .. password, 256)):lower() == user.hash
end

-- The other service sees the request without its body, and lets it pass with a status of 2xx.
local function ask_other(txn, target)
  local service, path = target:match('^([^/]+)(/.*)$')
  local proxy = core.backends[service]
  local headers = {}
  for name, values in pairs(txn.http:req_get_headers()) do
    if not name:match('^content%-') and name ~= 'transfer-encoding' and name ~= 'connection' and name ~= 'expect' then
      headers[name] = {}
      for _, value in pairs(values) do table.insert(headers[name], value) end
    end
  end
  local query = txn.sf:query()
  headers['x-forwarded-method'] = { txn.sf:method() }
  headers['x-forwarded-uri'] = { txn.sf:path() .. (query ~= '' and '?' .. query or '') }
  for _, server in pairs(proxy and proxy.servers or {}) do
    if server:get_stats().status:match('^UP') then
      local reply = core.httpclient():get({
        -- The client's host is among the headers: here it could change the path.
        url = 'http://' .. service .. path,
        dst = server:get_addr(),
        headers = headers,
        timeout = 10000,
      })
      if reply and reply.status and reply.status > 0 then return reply end
    end
  end
  return nil
end

local function is_about_user(name)
  -- Some apps take _ for -.
  return name:match('^remote[-_]') or name:match('^x[-_]auth[-_]')
end

-- @return whether the request may go on
local function may_pass(txn, target)
  for name in pairs(txn.http:req_get_headers()) do
    if is_about_user(name) then txn.http:req_del_header(name) end
  end
  local reply = ask_other(txn, target)
  if not reply then
    answer(txn, 503, page_for('503', txn:get_var('txn.backend')))
    return false
  end
  local headers = {}
  for name, values in pairs(reply.headers or {}) do
    headers[name] = {}
    for _, value in pairs(values) do table.insert(headers[name], value) end
  end
  if reply.status >= 200 and reply.status < 300 then
    for name, values in pairs(headers) do
      if is_about_user(name) then txn.http:req_set_header(name, values[1]) end
    end
    return true
  end
  for _, name in ipairs({ 'content-length', 'transfer-encoding', 'connection', 'keep-alive' }) do headers[name] = nil end
  -- A longer one does not fit into HAProxy's buffer.
  local body = reply.body or ''
  answer(txn, reply.status, #body <= LONGEST_ANSWER and body or '', headers)
  return false
end

-- @return where the request is sent on to, or nil
local function redirection(txn, settings)
  local host, path = txn:get_var('txn.host') or '', txn.sf:path()
  local target, new_path = settings['redirect-host'], path
  local new_host = host
  if target == 'bare' then new_host = host:gsub('^[Ww][Ww][Ww]%.', '')
  elseif target == 'www' then new_host = host:match('^[Ww][Ww][Ww]%.') and host or 'www.' .. host
  elseif target and host:gsub(':%d+$', ''):lower() ~= target then new_host = target end
  if path ~= '/' then
    if settings['redirect-slash'] == 'remove' then new_path = path:gsub('/+$', '')
    elseif settings['redirect-slash'] == 'add' and not path:match('/[^/]*%.[^/]*$') then
      new_path = path:gsub('/*$', '/', 1)
    end
  end
  if new_host == host and new_path == path then return nil end
  local query = txn.sf:query()
  return txn:get_var('txn.proto') .. '://' .. new_host .. new_path .. (query ~= '' and '?' .. query or '')
end

local function change_headers(http, kind, headers)
  for _, each in ipairs(headers) do
    if each.sign == '-' then http[kind .. '_del_header'](http, each.name)
    elseif each.sign == '+' then http[kind .. '_add_header'](http, each.name, each.value)
    else http[kind .. '_set_header'](http, each.name, each.value) end
  end
end

local function change_path(txn, setting)
  local from, to = setting:match('^(%S+) (%S+)$')
  local path = txn.sf:path()
  if path ~= from and path:sub(1, #from + 1) ~= from .. '/' then return end
  txn.http:req_set_path((to:gsub('/$', '') .. path:sub(#from + 1)):gsub('^$', '/'), nil)
  txn.http:req_set_header('x-forwarded-prefix', from)
end

local BODILESS = { GET = true, HEAD = true, OPTIONS = true, DELETE = true, CONNECT = true }

local function apply(txn, settings)
  local backend = txn:get_var('txn.backend')
  if settings.maintenance then
    return answer(txn, 503, page_for('maintenance', backend), { ['retry-after'] = { '60' } })
  end
  if settings.closed or not may_connect(txn, settings) then return answer(txn, 403, 'Your address is not allowed here.\n', { ['content-type'] = { 'text/plain' } }) end
  -- Counted over ten seconds, and at all balancers.
  local rate = settings['rate-limit'] and txn.f:sc0_http_req_rate() + tonumber(rates_elsewhere:lookup(txn:get_var('txn.client')) or 0)
  if rate and rate > 10 * tonumber(settings['rate-limit']) then
    return answer(txn, 429, 'Too many requests.\n', { ['content-type'] = { 'text/plain' }, ['retry-after'] = { '10' } })
  end
  local sent_on = redirection(txn, settings)
  if sent_on then return answer(txn, 308, '', { location = { sent_on } }) end
  if next(settings['basic-auth']) and not is_user(txn, settings['basic-auth']) then
    local challenge = 'Basic realm="' .. backend .. '", charset="UTF-8"'
    return answer(txn, 401, 'A name and a password are needed.\n', { ['content-type'] = { 'text/plain' }, ['www-authenticate'] = { challenge } })
  end
  if settings['forward-auth'] and not may_pass(txn, settings['forward-auth']) then return end
  if settings['max-body'] then
    local length = header(txn, 'content-length')
    -- HTTP/2 has no header that says that a body follows.
    local has_body = not BODILESS[txn.sf:method()] or txn.f:req_body_len() > 0
    local may_follow = tonumber(txn.sf:req_ver()) >= 2 and has_body
    if length == '' and (header(txn, 'transfer-encoding') ~= '' or may_follow) then
      return answer(txn, 411, 'Say how long the body is.\n', { ['content-type'] = { 'text/plain' } })
    end
    if length ~= '' and tonumber(length) > tonumber(settings['max-body']) then
      return answer(txn, 413, 'The body is too long.\n', { ['content-type'] = { 'text/plain' } })
    end
  end
  if settings['path-prefix'] then change_path(txn, settings['path-prefix']) end
  if settings.host then txn.http:req_set_header('host', settings.host) end
  change_headers(txn.http, 'req', settings['request-header'])
  txn:unset_var('txn.settings')
end

local function set_for_backend(txn, settings)
  if settings.timeout then txn:set_var('txn.timeout', tonumber(settings.timeout)) end
  local is_balanced = settings.balance and settings.balance ~= 'round-robin'
  if is_balanced then txn:set_var('txn.balance', settings.balance) end
  -- A cookie would overrule the choice of a server.
  if is_balanced or settings.sticky == 'off' then txn:set_var('txn.unsticky', true) end
end

-- For a request that has taken the way round for compressed answers.
core.register_action('read_backend_settings', { 'http-req' }, function(txn)
  set_for_backend(txn, settings_of(txn) or {})
end)

-- The rules of haproxy.cfg set txn.settings, and let a request go on once it is removed here: where this fails, nobody gets
-- past the settings.
core.register_action('read_settings', { 'http-req' }, function(txn)
  local settings = settings_of(txn)
  -- They have just gone.
  if not settings then return txn:unset_var('txn.settings') end
  -- The way round is a port, which a process that stops has closed.
  if settings.compression == 'on' and txn.sf:stopping() == '0' then txn:set_var('txn.compress', true) end
  set_for_backend(txn, settings)
  if #settings['answer-header'] > 0 then txn:set_var('txn.answer', true) end
  if not settings['rate-limit'] then return apply(txn, settings) end
  -- A rule counts the request before the others are applied.
  txn:set_var('txn.client', txn:get_var('txn.backend') .. '|' .. txn.sf:src())
end)

core.register_action('apply_settings', { 'http-req' }, function(txn)
  apply(txn, settings_of(txn) or parse(''))
end)

core.register_action('change_answer', { 'http-res' }, function(txn)
  local settings = settings_of(txn)
  if not settings then return end
  change_headers(txn.http, 'res', settings['answer-header'])
  -- Else the answer may be taken for one that shared caches keep, and lose it.
  if next(txn.http:res_get_headers()['set-cookie'] or {}) then txn:set_var('txn.session', true) end
end)

-- The server for a request where the service does not want them to take turns.
core.register_fetches('choose_server', function(txn)
  local balance = txn:get_var('txn.balance')
  local proxy = core.backends[txn:get_var('txn.backend')]
  local key = balance == 'client' and txn.sf:src() or balance == 'path' and txn.sf:path()
  local ranked = {}
  for name, server in pairs(proxy and proxy.servers or {}) do
    -- By the highest of the servers' own numbers, so that few clients change when one comes or goes.
    local rank = key and txn.c:crc32(key .. ' ' .. name, 1) or -(server:get_cur_sess() + server:get_pend_conn())
    table.insert(ranked, { name = name, server = server, rank = rank })
  end
  table.sort(ranked, function(one, other)
    if one.rank ~= other.rank then return one.rank > other.rank end
    return one.name < other.name
  end)
  for _, each in ipairs(ranked) do
    if each.server:get_stats().status:match('^UP') then return each.name end
  end
  return ''
end)
