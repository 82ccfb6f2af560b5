// SPDX-License-Identifier: BSL-1.0
// The entries that record the initial state, change limits and begin an era.
#include <cstdint>
#include <string>

#include "synod/kv.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/typed_machine.hpp"
#include "tests/support/stored_snapshot.hpp"
#include "tests/toolkit/machine/session_script.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace machine = synod::machine;
namespace test = synod::test;
using machine::session_status;
using test::bytes;
using state = machine::sessions<machine::kv>;
using node = test::replica_of<machine::kv>;

bytes set(char const* key) {
  auto const name = machine::detail::name_bytes(key);
  machine::kv_set command;
  command.key = command.value = name;
  return test::command(command);
}
bytes put(char const* key) { return test::command(machine::session_direct{set(key)}); }
bytes limit(char const* name, std::uint64_t value) {
  bytes entry;
  machine::detail::append(entry, machine::session_verb::set_limit,
                          machine::detail::name_bytes(name), value);
  return entry;
}
bytes protocol(std::uint32_t version) { return test::command(machine::session_protocol{version}); }

node with_keys(std::uint32_t max_keys, char const* first = nullptr) {
  auto keys = machine::kv::make({.max_keys = max_keys}).value();
  if (first != nullptr) keys.apply({}, set(first), {});
  return {state::make({.max_outstanding = max_keys}, keys).value()};
}
/// The first or the second half of the initial state.
bytes chunk(node const& leader, std::size_t half, bool has_older_peers = false) {
  bytes whole;
  bytes entry;
  state::history_access::save_initial_state(leader.machine, whole);
  std::size_t const middle = whole.size() / 2;
  state::history_access::write_chunk(whole, half * middle,
                                     half == 0 ? middle : whole.size() - middle, entry);
  entry[1] = static_cast<std::byte>(has_older_peers);  // as in the logs of earlier releases
  return entry;
}
node bootstrapped(node own, node const& leader, bool has_older_peers = false) {
  for (std::size_t const half : {0U, 1U}) own.tell(chunk(leader, half, has_older_peers));
  return own;
}
struct count_step {};
struct first_version {
  using calls = synod::calls<count_step>;
  int count = 0;

  void apply(count_step const&) { ++count; }
};
template <int Default>
struct later_version {
  using calls = synod::calls<count_step>;
  int count = 0;
  int step = Default;

  void apply(count_step const&) { count += step; }
};

bytes saved(node const& one) {
  bytes all;
  one.machine.save(all);
  return all;
}

}  // namespace

TEST_CASE("the first complete initial state replaces every argument",
          "[initial_state_is_ignored]") {
  node const winner = with_keys(2, "a");
  node follower = with_keys(9);
  follower.tell(chunk(with_keys(5, "deposed"), 0));
  follower = bootstrapped(bootstrapped(follower, winner), with_keys(7, "late"));
  CHECK(follower.machine.inner() == winner.machine.inner());
  CHECK(follower.machine.limits() == winner.machine.limits());
  CHECK(with_keys(1).machine.restored(saved(follower)).value() == follower.machine);
}

TEST_CASE("an initial state after the first command changes nothing") {
  node old = with_keys(2);
  old.tell(put("a"));
  CHECK(bootstrapped(old, with_keys(9)).machine.inner() == old.machine.inner());
}

TEST_CASE("a snapshot above a lowered limit loads whole") {
  node one = bootstrapped(with_keys(3), with_keys(3));
  for (char const* key : {"a", "b"}) one.tell(put(key));
  REQUIRE(one.tell(limit("kv.max_keys", 1)) == session_status::ok);
  one.tell(put("c"));
  state const loaded = with_keys(1).machine.restored(saved(one)).value();
  CHECK(loaded.inner().size() == 2);
  CHECK(loaded == one.machine);
}

TEST_CASE("a large snapshot under a raised limit loads in one pass, which releases its bytes") {
  node one = bootstrapped(with_keys(2), with_keys(2));
  REQUIRE(one.tell(limit("kv.max_keys", 100)) == session_status::ok);
  for (std::uint8_t i = 0; i < 40; ++i) {
    std::string const value(100'000, static_cast<char>(i));
    machine::kv_set command;
    command.value = std::as_bytes(std::span{value});
    command.key = command.value.first(8);
    one.tell(test::command(machine::session_direct{test::command(command)}));
  }
  REQUIRE(one.machine.inner().size() == 40);

  test::stored_snapshot stored{synod::snapshot_of(one.machine)};
  CHECK((stored.load(with_keys(2).machine).value() == one.machine));
  CHECK(stored.released > stored.bytes.size() / 2);
  stored.resize(stored.bytes.size() - 1);
  CHECK(!stored.load(with_keys(2).machine));
}

TEST_CASE("a wider window keeps the stored responses") {
  node one = bootstrapped(with_keys(2), with_keys(2));
  auto const session = one.opened();
  bytes const first = one.raw(test::request(session, 3, 2, set("a")));
  CHECK(one.tell(test::request(session, 6, 2, set("b"))) == session_status::too_many_outstanding);
  CHECK(one.tell(limit("sessions.max_outstanding", 1)) == session_status::stale);
  REQUIRE(one.tell(limit("sessions.max_outstanding", 5)) == session_status::ok);
  CHECK(one.raw(test::request(session, 3, 2, set("other"))) == first);
  CHECK(one.machine.inner().size() == 1);
  CHECK(one.tell(test::request(session, 6, 2, set("b"))) == session_status::ok);
}

TEST_CASE("a program that lacks a changed limit halts") {
  node one = bootstrapped(with_keys(2), with_keys(2));
  one.tell(limit("kv.of_a_later_program", 1));
  CHECK(one.machine.halted().code == synod::errc::unknown);
}

TEST_CASE("an earlier log has limits only from its settings entry on") {
  bool const arrives_late = GENERATE(false, true);
  node one = bootstrapped(with_keys(2), with_keys(2), !arrives_late);
  if (arrives_late) one.tell(protocol(8));
  CHECK(with_keys(3).machine.restored(saved(one))->inner().limits().max_keys == 3);
  CHECK(one.tell(limit("kv.max_keys", 1)) == session_status::bad_command);

  one.tell(protocol(9));
  for (std::uint32_t const max_keys : {5U, 6U}) {
    bytes settings;
    state::history_access::write_settings(with_keys(max_keys).machine, settings);
    one.tell(settings);
  }
  CHECK(state{}.restored(saved(one))->inner().limits().max_keys == 5);
  CHECK_FALSE(state::make({.known_protocol = 8}));
}

struct rules_probe {
  using calls = synod::calls<count_step>;
  bool had_todays_rules = false;
  void apply(count_step) { had_todays_rules = synod::detail::has_history_rules; }
};

TEST_CASE("sessions follow today's rules, unless they replay a log that has not said so") {
  using typed = synod::typed_machine<rules_probe>;
  bytes call(typed::whole_call_size(count_step{}));
  REQUIRE(typed::encode_whole_call(count_step{}, call));
  test::replica_of<typed> one;
  auto const has_todays_rules = [&] {
    one.tell(test::command(machine::session_direct{call}));
    return one.machine.inner().value().had_todays_rules;
  };
  CHECK(has_todays_rules());
  machine::sessions<typed>::history_access::replay_stored_log(one.machine);
  bytes snapshot;
  one.machine.save(snapshot);
  one.machine = one.machine.restored(snapshot).value();
  CHECK_FALSE(has_todays_rules());
  one.tell(protocol(9));
  CHECK(has_todays_rules());
}

TEST_CASE("entries that precede the recorded limits must be compacted",
          "[upgrade_keeps_first_entries]") {
  node one = with_keys(2);
  for (char const* key : {"a", "b", "c"}) one.tell(put(key));
  one.tell(protocol(9));
  bytes settings;
  state::history_access::write_settings(one.machine, settings);
  one.tell(settings);
  CHECK(state::history_access::last_unrepeatable(one.machine).value == one.index);
  one.machine = state{}.restored(saved(one)).value();
  one.tell(put("a"));
  CHECK(state::history_access::last_unrepeatable(one.machine).value == 2);
}

TEST_CASE("a member that an upgrade adds is stored once all nodes know it") {
  using before = synod::typed_machine<first_version>;
  using after = synod::typed_machine<later_version<5>>;
  auto const announce = [](auto program, std::uint64_t id) {
    bytes const call = decltype(program)::announcement({id}, {{1}, {2}});
    return test::command(machine::session_direct{call});
  };
  test::replica_of<after> one;
  using history = decltype(one.machine)::history_access;
  auto const snapshot = [&] {
    bytes all;
    one.machine.save(all);
    return all;
  };
  one.tell(announce(before{}, 1));
  one.tell(announce(after{}, 2));
  one.tell(protocol(9));
  bytes settings;
  history::write_settings(one.machine, settings);
  one.tell(settings);
  CHECK(machine::sessions<before>{}.restored(snapshot()));

  one.tell(announce(after{}, 1));
  CHECK(history::last_unrepeatable(one.machine).value == one.index);
  auto const changed =
      machine::sessions<synod::typed_machine<later_version<9>>>{}.restored(snapshot()).value();
  CHECK(changed.inner().value().step == 5);
}

TEST_CASE("an era ends the sessions and raises their IDs",
          "[era_keeps_sessions][era_repeats_indexes]") {
  node one;
  auto const old = one.opened();
  bytes const era = test::command(machine::detail::session_era{5000});
  CHECK(one.tell(era) == session_status::bad_command);
  one.tell(protocol(9));
  REQUIRE(one.tell(era) == session_status::ok);
  one.machine = state{}.restored(saved(one)).value();
  auto const reopened = one.raw(test::open());
  CHECK(machine::read_response(reopened)->session.value == 5001);
  CHECK(one.tell(test::keep_alive(old)) == session_status::no_session);
  CHECK(one.tell(era) == session_status::stale);
  CHECK(one.machine.open_sessions() == 1);
  CHECK(synod::era{5000}.advance(7000) == 12'000);
}
// NOLINTEND(bugprone-chained-comparison)
