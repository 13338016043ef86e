-- Decodes a service's settings. The handler has validated them, and writes them as name=value&name=value.
local routes = require('routes')

local CACHED_MAX = 1000

local cached, cached_count = {}, 0

local function split(text)
  local items = {}
  for item in text:gmatch('[^,]+') do table.insert(items, item) end
  return items
end

local function add_header_change(list, value)
  local sign, name, text = value:match('^(.)([^:]+):(.*)$')
  table.insert(list, { sign = sign, name = name, value = text })
end

local function parse_allow_list(value)
  local list = { networks = {} }
  for _, entry in ipairs(split(value)) do
    if entry == 'cluster' then
      list.members = true
    elseif entry == 'cloudflare' then
      list.cloudflare = true
    else
      table.insert(list.networks, core.parse_addr(entry))
    end
  end
  return list
end

local function decode(text)
  local settings = { ['request-header'] = {}, ['response-header'] = {} }
  for name, encoded in text:gmatch('([^=&]+)=([^&]*)') do
    local value = encoded:gsub('%%(%x%x)', function(digits) return string.char(tonumber(digits, 16)) end)
    if name == 'request-header' or name == 'response-header' then
      add_header_change(settings[name], value)
    elseif name == 'basic-auth' then
      local user, hash = value:match('^([^:]+):(.*)$')
      settings[name] = settings[name] or {}
      settings[name][user] = hash
    elseif name == 'allow-from' then
      settings[name] = parse_allow_list(value)
    elseif name == 'forward-auth-headers' then
      settings[name] = split(value)
    else
      settings[name] = value
    end
  end
  return settings
end

-- Returns the settings of the service in txn.backend, by name.
return function(txn)
  local text = routes.exact((txn:get_var('txn.backend') or '') .. '=SET') or ''
  if not cached[text] then
    if cached_count >= CACHED_MAX then cached, cached_count = {}, 0 end
    cached[text], cached_count = decode(text), cached_count + 1
  end
  return cached[text]
end
