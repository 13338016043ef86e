-- Holds requests, and TCP connections, while no server of txn.backend is up.

-- Also for a service that has had none for long: checks may be wrong on a busy machine, and the next ones come soon.
local SECONDS_MIN = 2
-- The longest wait that `hold-requests` allows. It stays below the inspect-delay of the TCP frontends.
local HOLD_SECONDS_MAX = 55
local LOOK_MS = 50
-- Each takes some memory and a place among the open files. More of them get their answer at once.
local WAITING_MAX = 1000

-- Maps a service to the Unix time until which its requests are held. `hold-requests` writes it.
local holds = Map.new('/opt/rollcall/haproxy/holds.map', Map._str)

-- How many wait until each second. One whose client breaks off is never ended here, but its time passes.
local waiting = {}

local function count_waiting(now)
  local sum = 0
  for second, count in pairs(waiting) do
    if second < now then waiting[second] = nil else sum = sum + count end
  end
  return sum
end

-- Returns true if the time ran out without a server, and false otherwise or when too many requests are waiting.
local function wait(txn, backend, seconds)
  local now = core.now().sec
  if count_waiting(now) >= WAITING_MAX then return false end
  local last = now + seconds
  waiting[last] = (waiting[last] or 0) + 1
  for _ = 1, seconds * 1000 // LOOK_MS do
    if txn.c:nbsrv(backend) > 0 then break end
    core.msleep(LOOK_MS)
  end
  if waiting[last] then waiting[last] = waiting[last] - 1 end
  return txn.c:nbsrv(backend) == 0
end

local function is_held(backend)
  local service = backend:gsub('^tcp:', '')
  return core.now().sec < (tonumber(holds:lookup(service)) or 0)
end

-- Rules of HAProxy's own are only asked again when the client sends more.
core.register_action('wait_for_server', { 'http-req', 'tcp-req' }, function(txn)
  local backend = txn:get_var('txn.backend')
  local proxy = core.backends[backend]
  if not proxy then return end
  local deadline = core.now().sec + HOLD_SECONDS_MAX
  -- Since its last server has gone, or since HAProxy has started.
  local seconds = math.max(SECONDS_MIN, WAIT_SECONDS - (proxy:get_stats().lastchg or 0))
  while wait(txn, backend, seconds) and is_held(backend) and core.now().sec < deadline do
    seconds = 1
  end
end)
