-- Holds requests and TCP connections until a condition is true.
local config = require('config')

local waiting = {}

-- Applies even to a service that has long had no server: checks can fail on a busy machine, and the next ones come soon.
local SECONDS_MIN = 2
-- The longest wait that `hold-requests` allows. It stays below the inspect-delay of the TCP frontends.
local HOLD_SECONDS_MAX = 55
local POLL_MS = 50
local BODY_SECONDS = 4

local holds = Map.new(config.holds_file, Map._str)

-- Returns a function wait(seconds, condition), which returns true if the time ran out. Each waiting request takes memory and
-- a file descriptor, so beyond `capacity` it returns false at once.
function waiting.room(capacity)
  -- Counted by deadline, because the action of a client that disconnects is never resumed.
  local by_deadline = {}
  return function(seconds, condition)
    local now, count = core.now().sec, 0
    for deadline, each in pairs(by_deadline) do
      if deadline < now then by_deadline[deadline] = nil else count = count + each end
    end
    if count >= capacity then return false end
    local deadline = now + seconds
    by_deadline[deadline] = (by_deadline[deadline] or 0) + 1
    for _ = 1, seconds * 1000 // POLL_MS do
      if condition() then break end
      core.msleep(POLL_MS)
    end
    if by_deadline[deadline] then by_deadline[deadline] = by_deadline[deadline] - 1 end
    return not condition()
  end
end

local wait = waiting.room(1000)

local function is_held(backend)
  local service = backend:gsub('^tcp:', '')
  return core.now().sec < (tonumber(holds:lookup(service)) or 0)
end

-- Waits while the backend has no server that is up.
function waiting.for_server(txn, backend)
  local proxy = core.backends[backend]
  if not proxy then return end
  local function has_server() return txn.c:nbsrv(backend) > 0 end
  local deadline = core.now().sec + HOLD_SECONDS_MAX
  -- lastchg is the time since the last server went down, or since HAProxy started.
  local seconds = math.max(SECONDS_MIN, config.wait_seconds - (proxy:get_stats().lastchg or 0))
  while wait(seconds, has_server) and is_held(backend) and core.now().sec < deadline do
    seconds = 1
  end
  if has_server() then return end
  -- Skips the optional second hop, where the request would wait again. The one for max-body is a guard, so it stays.
  txn:unset_var('txn.buffer')
  txn:unset_var('txn.compress')
  txn:unset_var('txn.retry')
end

-- For templates that were copied from an earlier built-in one. Waits for the rest of a request's body, and then forwards a slow
-- client anyway. HAProxy calls the action again as soon as data arrives.
function waiting.for_body(txn)
  local now = core.now().sec
  local since = txn:get_var('req.waiting_since') or now
  if txn.sf:internal_htx_has_eom() == '1' or now - since >= BODY_SECONDS then return act.CONTINUE end
  txn:set_var('req.waiting_since', since)
  act.wake_time(1000)
  return act.YIELD
end

return waiting
