// SPDX-License-Identifier: BSL-1.0
// The script that executes every operation of a `redis_client`.
#pragma once

#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Stored format 1. IDs and sequence numbers are 16 hex digits; a claim is a lease ID and a request
/// number. Times are microseconds. No key has a TTL, so the volatile-* policies evict none.
///
///     state      hash: format, server, history, epoch, last (number issued), recovery (its end),
///                s CLIENT -> session, c CLAIM -> {client, queue, position, token}
///     index      ordered strings: q LENGTH NAME TICKET CLAIM (queues), c CLAIM (claims by lease),
///                w CLIENT CLAIM (waiters whose turn it is), r CLIENT SEQUENCE RESPONSE
///     deadlines  sorted set: l LEASE, s CLIENT
///     counters   hash: v NAME -> value, n NAME -> version
///
/// An epoch begins whenever data may have been lost. A response is an array of strings that starts
/// with a status. Counter values never become Lua numbers, which have 53 bits.
inline constexpr std::string_view redis_script = R"lua(
local state, index, deadlines, counters = unpack(KEYS)
local client, generation, sequence, oldest, operation = unpack(ARGV, 1, 5)
generation = tonumber(generation)
local call = redis.call
local time = redis.pcall('TIME')
local now = not time.err and time[1] * 1e6 + time[2]
local session_ttl = 600e6
local operations = {}

local function text(number) return string.format('%.0f', number) end
local function number(field) return tonumber(call('HGET', state, field) or 0) end
local function store(field, record) call('HSET', state, field, cmsgpack.pack(record)) end
local function fetch(field)
  local packed = call('HGET', state, field)
  return packed and cmsgpack.unpack(packed)
end
local function list(prefix, limit)
  return call('ZRANGEBYLEX', index, '[' .. prefix, '(' .. prefix .. '\255', 'LIMIT', 0, limit)
end
local function deadline(member) return tonumber(call('ZSCORE', deadlines, member) or 0) end
local function extend(member, span)
  if deadline(member) < now + span then call('ZADD', deadlines, text(now + span), member) end
end
local function is_alive(lease) return deadline('l' .. lease) > now end
local function is_intact() return call('EXISTS', state, index, deadlines) == 3 end
-- Each promotion changes it, also one that keeps the process and so its run_id.
local function history() return call('INFO', 'replication'):match('master_replid:(%x+)') or '' end
local function is_recovering() return number('recovery') > now end
-- The clock keeps these numbers growing when the last one is lost.
local function next_number()
  local issued = text(math.max(number('last') + 1, now))
  call('HSET', state, 'last', issued)
  return issued
end

local function queue_of(name) return string.format('q%04x', #name) .. name end
local function head_of(queue)
  local position = list(queue, 1)[1]
  return position and position:sub(-32)
end
local function enqueue(id, queue, ticket, token)
  local position = queue .. string.format('%017.0f', ticket) .. id
  local claim = {client = client, queue = queue, position = position, token = token}
  store('c' .. id, claim)
  call('ZADD', index, 0, position, 0, 'c' .. id)
  return claim
end
local function wake_head(queue)
  local id = head_of(queue)
  local claim = id and fetch('c' .. id)
  if claim and claim.token == '0' and call('ZADD', index, 0, 'w' .. claim.client .. id) == 1 then
    redis.pcall('PUBLISH', state .. ':' .. claim.client, id) -- only faster than the heartbeat
  end
end
local function drop(id)
  local claim = fetch('c' .. id)
  if not claim then return end
  call('HDEL', state, 'c' .. id)
  call('ZREM', index, claim.position, 'c' .. id, 'w' .. claim.client .. id)
  wake_head(claim.queue)
end
local function drop_claims(lease, except)
  for _, entry in ipairs(list('c' .. lease, -1)) do
    if not except[entry:sub(2)] then drop(entry:sub(2)) end
  end
end
local function end_lease(lease)
  drop_claims(lease, {})
  call('ZREM', deadlines, 'l' .. lease)
end
local function forget_responses(of, below)
  call('ZREMRANGEBYLEX', index, '[r' .. of, '(r' .. of .. below)
end
local function expire()
  for _, member in ipairs(call('ZRANGEBYSCORE', deadlines, 0, text(now), 'LIMIT', 0, 64)) do
    if member:sub(1, 1) == 'l' then
      end_lease(member:sub(2))
    else
      forget_responses(member:sub(2), '\255')
      call('HDEL', state, member)
      call('ZREM', deadlines, member)
    end
  end
end

function operations.grant(lease, ttl)
  extend('l' .. lease, ttl)
  return {'done'}
end
-- False if a lock of the lease was removed by hand.
local function has_its_locks(lease)
  for _, entry in ipairs(list('c' .. lease, -1)) do
    local claim = fetch(entry)
    if not claim or claim.token ~= '0' and head_of(claim.queue) ~= entry:sub(2) then return false end
  end
  return true
end
function operations.renew(lease, ttl)
  if not is_alive(lease) or not has_its_locks(lease) then return {'lease_expired'} end
  return operations.grant(lease, ttl)
end
function operations.revoke(lease)
  if not is_alive(lease) then return {'lease_expired'} end
  end_lease(lease)
  return {'done'}
end
-- Yields a token or 0, and for a request that does not queue, when to try again.
function operations.acquire(id, name, mode)
  if not is_alive(id:sub(1, 16)) then return {'lease_expired'} end
  local queue = queue_of(name)
  local head = head_of(queue) or id
  while not is_alive(head:sub(1, 16)) and fetch('c' .. head) do
    drop(head)
    head = head_of(queue) or id
  end
  local is_free = head == id and not is_recovering()
  if mode == 'try' and not is_free then
    drop(id)
    return head == id and {'done', '0', text(number('recovery') - now)} or {'busy'}
  end
  local claim = fetch('c' .. id) or enqueue(id, queue, next_number(), '0')
  claim.token = is_free and next_number() or '0'
  store('c' .. id, claim)
  if head == id and not is_free then wake_head(queue) else call('ZREM', index, 'w' .. client .. id) end
  return {'done', claim.token}
end
function operations.release(id)
  drop(id)
  return {is_alive(id:sub(1, 16)) and 'done' or 'lease_expired'}
end
function operations.heartbeat()
  local response = {'done'}
  if is_recovering() then return response end
  for i, entry in ipairs(list('w' .. client, 1000)) do response[i + 1] = entry:sub(-32) end
  return response
end

function operations.get(name)
  local found = call('HMGET', counters, 'v' .. name, 'n' .. name)
  return {'done', found[1] or '0', found[2] or '0'}
end
function operations.add(name, amount, expected)
  local _, previous, version = unpack(operations.get(name))
  if expected ~= '' and expected ~= version then return {'conflict'} end
  local sum = redis.pcall('HINCRBY', counters, 'v' .. name, amount)
  if type(sum) == 'table' then return sum.err:find('overflow') and {'overflow'} or sum end
  version = next_number()
  call('HSET', counters, 'n' .. name, version)
  return {'done', previous, call('HGET', counters, 'v' .. name), version}
end
function operations.erase(name)
  call('HDEL', counters, 'v' .. name, 'n' .. name)
  return {'done'}
end

local function reclaim(id, name, token)
  local queue = queue_of(name)
  local head = head_of(queue)
  local current = head and fetch('c' .. head).token or '0'
  if head == id and current == token then return true end
  if not is_recovering() or tonumber(current) > tonumber(token) then return false end
  drop(id)
  enqueue(id, queue, 0, token)
  return true
end
-- Makes the client's leases match its own list: LEASE REMAINING COUNT, then COUNT times
-- CLAIM NAME TOKEN. Appends those that are lost to the response.
local function restore(at, response)
  while ARGV[at] do
    local lease, remaining, count = unpack(ARGV, at, at + 2)
    if is_recovering() or is_alive(lease) then extend('l' .. lease, remaining) end
    local is_kept, known = is_alive(lease), {}
    for i = at + 3, at + 3 * count, 3 do
      local id, name, token = unpack(ARGV, i, i + 2)
      known[id] = true
      is_kept = is_kept and (token == '0' or reclaim(id, name, token))
    end
    if is_kept then drop_claims(lease, known) else response[#response + 1] = lease end
    at = at + 3 + 3 * count
  end
  return response
end
-- So that no operation stops halfway. Redis before 7.0 cannot tell.
local function denied_command()
  if not redis.acl_check_cmd then return end
  for _, command in ipairs({{'INFO'}, {'TIME'}, {'EXISTS', state}, {'TYPE', counters}, {'DEL', state, index, deadlines},
      {'HGET', state, ''}, {'HSET', state, '', ''}, {'HSETNX', state, '', ''}, {'HDEL', counters, ''},
      {'HMGET', counters, ''}, {'HINCRBY', counters, '', '0'}, {'ZADD', index, '0', ''}, {'ZREM', index, ''},
      {'ZSCORE', deadlines, ''}, {'ZRANGEBYLEX', index, '-', '+'}, {'ZREMRANGEBYLEX', index, '-', '+'},
      {'ZRANGEBYSCORE', deadlines, '0', '0'}}) do
    if not redis.acl_check_cmd(unpack(command)) then return command[1] end
  end
end
local function objection()
  local memory = call('INFO', 'memory')
  if memory:find('maxmemory_policy:allkeys') and not memory:find('\nmaxmemory:0') then
    return 'the server may evict locks and counters; set maxmemory-policy to noeviction or volatile-*'
  end
  local ours = {redis.pcall('HGET', state, 'format') == '1', redis.pcall('ZSCORE', index, '') == '0',
    redis.pcall('ZSCORE', deadlines, '') == '-1', call('TYPE', counters).ok == 'hash'}
  for i, key in ipairs(KEYS) do
    if not ours[i] and call('EXISTS', key) == 1 then
      return 'the key ' .. key .. ' has other data or a newer format; choose another key_prefix'
    end
  end
end
-- Why counters could go back here, unless the client accepts that.
local function counter_risk(mode)
  if mode == 'any' then return end
  if not call('INFO', 'persistence'):find('aof_enabled:1', 1, true) then
    return 'the server has no append-only file, so a counter can return a number twice after a restart; ' ..
      'run CONFIG SET appendonly yes, or set accepts_counter_loss'
  end
  if mode == 'replicated' or not call('INFO', 'replication'):find('connected_slaves:0', 1, true) then
    return 'the server has replicas or Sentinels, so a counter can return a number twice after a failover; ' ..
      'use a single server, or set accepts_counter_loss'
  end
end
-- No keys exist. Unless the server was flushed or promoted, it has held no lock since it started.
local function first_delay(recovery_delay)
  local used = call('INFO', 'commandstats')
  if used:find('cmdstat_flush', 1, true) or used:find('cmdstat_swapdb', 1, true) or
      not call('INFO', 'replication'):find('master_replid2:0+%s') then
    return recovery_delay
  end
  local uptime = (call('INFO', 'server'):match('uptime_in_seconds:(%d+)') or 0) - 1
  return math.min(recovery_delay, math.max(1e6, recovery_delay - uptime * 1e6))
end
-- Starts a connection, and shuts out the requests of the client's earlier ones.
local function hello(recovery_delay, highest_seen, counter_mode)
  local server = call('INFO', 'server'):match('run_id:(%x+)') or ''
  local problem = objection()
  if problem then return {err = 'UNSUITABLE ' .. problem} end
  local last = math.max(number('last'), tonumber(highest_seen))
  if last == 0 and call('EXISTS', unpack(KEYS)) == 0 then recovery_delay = first_delay(tonumber(recovery_delay)) end
  if not is_intact() then
    call('DEL', state, index, deadlines)
    call('ZADD', index, 0, '') -- so that an empty key differs from a lost one
    call('ZADD', deadlines, -1, '')
  end
  call('HSET', state, 'format', '1', 'last', text(last))
  if call('HGET', state, 'server') ~= server or call('HGET', state, 'history') ~= history() then
    call('HSET', state, 'server', server, 'history', history(), 'epoch', next_number(),
      'recovery', text(now + recovery_delay))
  end
  local session = fetch('s' .. client) or {created = next_number(), generation = 0}
  if session.generation > generation then return {err = 'NOSESSION a newer connection exists'} end
  session.generation, session.epoch, session.counter_mode = generation, call('HGET', state, 'epoch'), counter_mode
  store('s' .. client, session)
  extend('s' .. client, session_ttl)
  return restore(9, {'done', session.created, session.epoch, text(math.max(0, number('recovery') - now))})
end

-- Redis can reject only a script's first write (OOM, READONLY), so that one changes nothing. A
-- deletion passes when memory is full.
local function rejection(grows)
  local outcome = redis.pcall(grows and 'HSETNX' or 'HDEL', state, grows and 'format' or '', '1')
  return type(outcome) == 'table' and not outcome.err:find('WRONGTYPE') and outcome
end

local denied = not now and 'TIME' or operation == 'hello' and denied_command()
if denied then return {err = 'NOPERM the user may not run ' .. denied .. ', or not on the keys of key_prefix'} end
if operation == 'hello' then return rejection(false) or hello(unpack(ARGV, 6, 8)) end
local session = is_intact() and fetch('s' .. client)
if not session or session.generation ~= generation or session.epoch ~= call('HGET', state, 'epoch') then
  return {err = 'NOSESSION the session has expired or was lost'}
end
local concerns_locks = operation == 'acquire' or operation == 'renew' or operation == 'heartbeat'
if concerns_locks and call('HGET', state, 'history') ~= history() then
  return {err = 'NOSESSION the server has been a replica'}
end
local record = 'r' .. client .. sequence
local is_recorded = operation == 'add' or operation == 'erase' or operation == 'revoke'
local earlier = is_recorded and list(record, 1)[1]
if earlier then return cmsgpack.unpack(earlier:sub(#record + 1)) end
local risk = (operation == 'add' or operation == 'get' or operation == 'erase') and counter_risk(session.counter_mode)
if risk then return {'not_supported', risk} end
local rejected = rejection(operation == 'add' or operation == 'grant' or
  operation == 'acquire' and not fetch('c' .. ARGV[6]))
if rejected then return rejected end
if deadline('s' .. client) < now + session_ttl / 2 then extend('s' .. client, session_ttl) end
expire()
forget_responses(client, oldest)
local response = operations[operation](unpack(ARGV, 6))
if is_recorded then call('ZADD', index, 0, record .. cmsgpack.pack(response)) end
return response
)lua";

}  // namespace synod::inline SYNOD_ABI::adapters::detail
