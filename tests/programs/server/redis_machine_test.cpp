// SPDX-License-Identifier: BSL-1.0
// Watches, limits and snapshots of the server's state machine.
#include "apps/server/redis_machine.hpp"

#include <string>
#include <vector>

#include "apps/server/database.hpp"
#include "apps/server/step_budget.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "tests/support/catch.hpp"

namespace {

using namespace synod_server;
using command_words = std::vector<std::string_view>;

struct replica {
  redis_machine state;
  batch_limits limits{
      .steps = 300'000, .script_memory_mib = 4, .script_cache_mib = 1, .watch_memory_mib = 1};
  std::uint64_t index = 0;
  std::int64_t unix_ms = 1'000'000;
  byte_list buffer = byte_list(4096);

  std::string apply(byte_list const& entry) {
    std::size_t const size = state.apply({++index}, entry, buffer);
    REQUIRE(size <= buffer.size());
    return std::string{arguments::text_of_bytes(buffer).substr(0, size - 2)};
  }
  std::string run(command_words const& words, batch_kind kind = batch_kind::command,
                  byte_list const& watched = {}) {
    byte_list list;
    append_command(list, words);
    return apply(encode_batch({limits, kind, 2, unix_ms, watched, list}));
  }
  void plain(command_words const& words) {
    translation made;
    translate(*find_command(words[0]), words, made);
    state.apply({++index}, made.command, {});
  }
  std::string eval(std::string const& source) { return run({"eval", source, "0"}); }
  byte_list watch(std::string_view key) {
    std::string const since = run({"watch", key}, batch_kind::watch).substr(1);
    byte_list watched;
    synod::machine::append_key(watched, arguments::bytes_of(key));
    synod::machine::append_key(watched, arguments::bytes_of(since));
    return watched;
  }
  bool holds(byte_list const& watched) {
    return run({"ping"}, batch_kind::transaction, watched) != "*-1";
  }
  byte_list snapshot() const {
    byte_list saved;
    state.save(saved);
    return saved;
  }
};

TEST_CASE("redis machine: writes and expiry break a watch, also after a snapshot",
          "[server][redis_write_keeps_watch][redis_expiry_keeps_watch][redis_watch_revives]") {
  replica db;
  db.plain({"set", "a", "1", "px", "5"});
  byte_list const watched = db.watch("a");
  db.state = redis_machine{7}.restored(db.snapshot()).value();
  db.plain({"setnx", "a", "2"});
  db.plain({"mset", "b", "a"});
  CHECK(db.holds(watched));
  SECTION("the same value") { db.plain({"set", "a", "1"}); }
  SECTION("a script") { db.eval("redis.call('persist', 'a')"); }
  SECTION("expiry") {
    byte_list entry;
    encode_into(synod::machine::kv_advance{{5'000'000}}, entry);
    db.apply(entry);
  }
  SECTION("eviction") {
    for (std::size_t i = 0; i < 300; ++i) db.watch(std::string(4000 - i, 'k'));
  }
  CHECK_FALSE(db.holds(watched));
  CHECK(db.holds(db.watch("a")));
  CHECK_FALSE(db.holds(watched));
}

TEST_CASE("redis machine: a script that hits a limit changes nothing",
          "[server][redis_limit_keeps_writes]") {
  std::pair<char const*, char const*> const scripts[] = {
      {"while true do end", out_of_steps},
      {"while true do pcall(function() while true do end end) end", out_of_steps},
      {"xpcall(error, function() while true do end end)", out_of_steps},
      {"coroutine.resume(coroutine.create(function() while true do end end))", out_of_steps},
      {"while true do redis.pcall('incr', 'n') end", out_of_steps},
      {"string.find(('a'):rep(99), ('a*'):rep(20) .. 'b')", out_of_steps},
      {"string.gsub(('a'):rep(99), ('(.-)'):rep(20) .. '%1b', '')", out_of_steps},
      {"string.gmatch(('a'):rep(99), ('[a-c]?'):rep(60) .. 'b')()", out_of_steps},
      {"string.find(('a'):rep(1e5), ('a'):rep(5e4) .. 'b', 1, true)", out_of_steps},
      {"string.rep('', 2^31)", out_of_steps},
      {"table.insert({}, -2^31, 1)", out_of_steps},
      {"loadstring('return a' .. (' or a'):rep(9000))", out_of_steps},
      {"redis.call('setrange', 'n', 9999, 'x') redis.call('lcs', 'n', 'n')", out_of_steps},
      {"pcall(string.rep, 'x', 1e9)", out_of_script_memory},
      {"pcall(function() local s = 'x' while true do s = s .. s end end)", out_of_script_memory},
      {"string.match(('a'):rep(1e4), ('a?'):rep(1e4))", nested_too_deeply},
      {"local t = {} t[1] = t return t", nested_too_deeply},
      {"local s = ('x'):rep(3e5) return {s, s, s, s}", response_too_long},
  };
  replica db;
  db.plain({"set", "a", "1", "ex", "5"});
  db.plain({"mset", "b", "2", "c", "3"});
  db.watch("a");
  redis_machine const before = db.state;
  std::string const writes =
      "redis.call('append', 'a', 0) redis.call('rename', 'b', 'd') redis.call('flushall') "
      "redis.call('set', 'c', 4); ";
  for (auto const& [source, error] : scripts) {
    CHECK(db.eval(writes + source).append(source) == std::string{"-"}.append(error).append(source));
    CHECK(bool{db.state == before});
    CHECK(bool{db.state.next_deadline() == before.next_deadline()});
  }
}

TEST_CASE("redis machine: slow instructions cost more, except in the entries of older versions",
          "[server]") {
  std::string const source =
      GENERATE("local n = 1e299 for i = 1, 9000 do local s = '' .. n end return 1",
               "local t, k = {}, 2^52 + 2^31 for i = 1, 1000 do t[k + i * (2^32 - 1)] = 1 end "
               "for i = 1, 9000 do local _ = t[k] end return 1");
  replica db;
  db.limits.is_protocol_9 = false;
  CHECK(db.eval(source) == ":1");
  db.limits.is_protocol_9 = true;
  CHECK(db.eval(source) == std::string{"-"} + out_of_steps);
  CHECK(db.eval("local t = {} for i = 1, 3000 do t[i + 0.5] = '' .. i end return 1") == ":1");
}

TEST_CASE("redis machine: a long string costs steps only where it is used", "[server]") {
  replica db;
  std::string const strings = "local s, t = ('1'):rep(1e5), ('1'):rep(1e5) .. '2' local n = 0 ";
  CHECK(db.eval(strings + "for i = 1, 20000 do n = n + #s end return 1") == ":1");
  for (char const* const use : {"n = s < t", "n = s + 0", "n = tonumber(s)", "n = s .. i"}) {
    CHECK(db.eval(strings + "for i = 1, 20000 do " + use + " end return 1").append(use) ==
          std::string{"-"}.append(out_of_steps).append(use));
  }
}

TEST_CASE("redis machine: a search shrinks an emptied table, and can still be undone", "[server]") {
  replica db;
  db.limits.steps = 3'000'000;
  db.eval("for i = 1, 5000 do redis.call('set', i, i, 'ex', 9) end");
  redis_machine const before = db.state;
  std::string const search =
      "for i = 2, 5000 do redis.call('del', i) end local found = redis.call('keys', '*') ";
  CHECK(db.eval(search + "while true do end") == std::string{"-"} + out_of_steps);
  CHECK(bool{db.state == before});
  CHECK(db.eval(search + "return found") == "*1\r\n$1\r\n1");
  CHECK(db.run({"ttl", "1"}) == ":9");
}

TEST_CASE("redis machine: a seed counts modulo 2^32, as in Redis", "[server]") {
  replica db;
  auto const draw = [&](std::string const& seed) {
    return db.eval("math.randomseed(" + seed + ") return math.random(1e9)");
  };
  CHECK(draw("1767225600000") != draw("1767225600001"));
  CHECK(draw("2^40 + 5") == draw("5"));
  CHECK(draw("-1") == draw("2^32 - 1"));
}

TEST_CASE("redis machine: a transaction in parts survives a snapshot", "[server]") {
  replica db;
  db.limits.response_mib = 1;
  byte_list list;
  append_command(list, command_words{"incr", "n"});
  auto const entry = [&](batch_kind kind, std::span<std::byte const> piece, std::uint32_t parts) {
    return encode_batch({db.limits, kind, 2, db.unix_ms, {}, piece, 7, parts});
  };
  byte_list const last = entry(batch_kind::transaction, {}, 2);
  db.apply(entry(batch_kind::part, std::span{list}.first(3), 0));
  byte_list const saved = db.snapshot();
  CHECK(synod::xxh3::hash(arguments::text_of_bytes(saved), 0) ==
        0x5b333927e6b667ec);  // the stored format
  db.state = redis_machine{9}.restored(saved).value();
  SECTION("whole") {
    db.apply(entry(batch_kind::part, std::span{list}.subspan(3), 1));
    CHECK(db.apply(last) == "*1\r\n:1");
  }
  CHECK(db.apply(last).starts_with("-EXECABORT"));
}

TEST_CASE("redis machine: scripts are isolated", "[server][lua_keeps_state]") {
  replica db;
  std::string const probe = "return {tostring({}), gcinfo(), rawget(_G, 'left')}";
  std::string const first = db.eval(probe);
  CHECK(db.eval("rawset(_G, 'left', 1) return left") == ":1");
  CHECK(db.eval(probe) == first);
  CHECK(db.eval("\033Lua").ends_with("bytecode is not allowed"));
  CHECK(db.eval("return {select(2, loadstring('\\27Lua'))}").ends_with("bytecode is not allowed"));
  CHECK(db.eval("return string.dump or ('').gfind") == "$-1");
  CHECK(db.eval("local function f() f() end f()").starts_with("-"));
}

TEST_CASE("redis machine: the quota and the script cache are bounded",
          "[server][redis_batch_ignores_quota]") {
  replica db;
  db.limits.quota_bytes = 1000;
  CHECK(db.eval("redis.pcall('setrange', 'a', 1000, 'x')").starts_with("-OOM"));
  CHECK(db.state.size() == 0);
  for (std::size_t i = 0; i < 20; ++i) db.eval(std::string(100'000 + i, ' '));
  CHECK(db.state.cached_scripts() == 10);
}

TEST_CASE("redis machine: the wall clock ignores jitter", "[server]") {
  replica db;
  db.run({"set", "a", "1", "pxat", "1009000"});
  db.unix_ms += 50;
  CHECK(db.run({"pexpiretime", "a"}) == ":1009000");
  CHECK(db.run({"pttl", "a"}) == ":9000");
  db.unix_ms = 2'000'000;
  CHECK(db.eval("return tonumber(redis.call('time')[1])") == ":2000");
}

TEST_CASE("redis machine: a date arrives by the calendar, and a TTL by replicated time",
          "[server]") {
  replica db;
  auto const advance = [&] {
    byte_list entry(64);
    entry.resize(redis_machine::advance({}, entry));
    db.state.apply({++db.index}, entry, {});
  };
  {
    synod::detail::date_scope const before{{{}, 5'000'000}};
    db.run({"set", "date", "1", "pxat", "5009000"});
    db.run({"set", "moved", "1", "px", "100"});
    db.run({"pexpireat", "moved", "5001000"});
    db.run({"rename", "moved", "renamed"});
    db.run({"set", "ttl", "1", "pxat", "5000500"});
    db.run({"pexpire", "ttl", "9000"});
    db.run({"set", "past", "1", "pxat", "5000000"});
    CHECK(db.state.size() == 3);
    CHECK(db.run({"pttl", "date"}) == ":9000");
    CHECK(db.state.next_deadline() == synod::instant{} + synod::seconds(1));
  }
  db.state = db.state.restored(db.snapshot()).value();
  {
    synod::detail::date_scope const after_an_outage{{{}, 5'008'000}};
    CHECK(db.run({"exists", "renamed"}) == ":0");
    CHECK(db.run({"pexpiretime", "date"}) == ":5009000");
  }
  synod::detail::date_scope const later{{{}, 5'009'000}};
  advance();
  CHECK(db.state.size() == 1);
  CHECK(db.run({"pttl", "ttl"}) == ":9000");
}

TEST_CASE("redis machine: a calendar that stands still in the future expires no new key",
          "[server]") {
  replica db;
  synod::detail::date_scope const wrong{{{}, 9'000'000, true}};
  db.run({"set", "a", "1", "pxat", "1009000"});
  CHECK(db.run({"pttl", "a"}) == ":9000");
}

TEST_CASE("redis machine: snapshots are those of kv until the first batch", "[server]") {
  replica db;
  db.plain({"set", "a", "1"});
  CHECK(synod::machine::kv{}.restored(db.snapshot()).value().fingerprint() ==
        db.state.fingerprint());
  db.eval("return 1");
  db.watch("a");
  byte_list saved = db.snapshot();
  CHECK(db.state.freeze().saved_size() == saved.size());
  CHECK(bool{db.state.restored(saved).value() == db.state});
  while (!saved.empty()) {
    saved.pop_back();
    CHECK_FALSE(static_cast<bool>(db.state.restored(saved)));
  }
}

}  // namespace
