-- The entry point for everything that HAProxy's own rules cannot express. Custom templates call the actions and fetches
-- registered here, so their names and the variables they set must not change.
package.path = '/opt/rollcall/haproxy/?.lua;' .. package.path

local config = require('config')
local wait_seconds, max_header_bytes = ...
config.wait_seconds = tonumber(wait_seconds) or config.wait_seconds
config.max_response_bytes = tonumber(max_header_bytes) or config.max_response_bytes

local balance = require('balance')
local body_limit = require('body-limit')
local change_response = require('responses')
local delays = require('delays')
local hung_nodes = require('hung-nodes')
local names = require('names')
local pages = require('pages')
local redirect_loops = require('redirect-loops')
local releases = require('releases')
local requests = require('requests')
local routes = require('routes')
local waiting = require('waiting')

core.register_action('find_wildcard', { 'http-req' }, routes.find_wildcard)
core.register_action('check_connection', { 'tcp-req' }, requests.check_connection)
core.register_action('read_settings', { 'http-req' }, requests.read_settings)
core.register_action('apply_settings', { 'http-req' }, requests.apply_settings)
core.register_action('read_backend_settings', { 'http-req', 'tcp-req' }, requests.read_backend_settings)
core.register_action('read_internal_settings', { 'http-req' }, requests.read_internal_settings)
core.register_action('detect_protocol', { 'tcp-req' }, names.detect_protocol)
core.register_action('choose_node', { 'tcp-req', 'http-req' }, names.choose_node)
core.register_action('wait_for_body', { 'http-req' }, waiting.for_body)
core.register_action('choose_release', { 'http-req' }, releases.choose)
core.register_action('change_answer', { 'http-res' }, change_response)
core.register_action('report_redirect_loop', { 'http-req' }, redirect_loops.report)
core.register_action('check_redirect', { 'http-res' }, redirect_loops.check_response)
core.register_action('watch_node', { 'tcp-res' }, hung_nodes.watch)
core.register_action('watch_request', { 'tcp-res' }, delays.watch)
core.register_fetches('choose_server', balance.choose_server)
core.register_filter('limit_body', body_limit.Filter, function(definition) return definition end)

-- HAProxy evaluates a waiting rule of its own again only when the client sends more data.
core.register_action('wait_for_server', { 'http-req', 'tcp-req' }, function(txn)
  waiting.for_server(txn, txn:get_var('txn.backend'))
end)

core.register_fetches('page', function(txn, status)
  -- HAProxy would write a line ending as %0A.
  return (pages.html(tostring(status), txn:get_var('txn.backend')):gsub('[\r\n]+', '\t'))
end)

-- Responds as HAProxy does when it runs out of retries. It counts refused connections and lost responses together, but only
-- the former may be retried on several servers.
core.register_action('give_up', { 'tcp-res' }, function(txn) pages.send_page(txn, 502) end)

-- Templates that were copied from an earlier built-in template use this service.
core.register_service('certificate_metrics', 'http', function(applet)
  applet:set_status(308)
  applet:add_header('location', '/metrics/rollcall')
  applet:add_header('content-length', '0')
  applet:start_response()
end)
