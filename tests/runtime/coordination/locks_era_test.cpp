// SPDX-License-Identifier: BSL-1.0
// The wait of a new era for the holders that it may have forgotten, and its upgrade from version 1.
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/machine/detail/append.hpp"
#include "synod/machine/typed_machine.hpp"
#include "tests/runtime/coordination/locks_fixture.hpp"
#include "tests/support/stored_fixture.hpp"

namespace locks_test {
using namespace ::locks_test;  // the linter nests this file in another namespace
namespace {

/// One replica, whose time the test sets.
struct era_rig {
  using typed = synod::typed_machine<test_machine>;

  typed state;
  synod::detail::command_scope scope;
  synod::context in{{1}, {}, {}};

  co::lock_machine const& locks() const { return state.value().locks.state; }
  std::vector<std::byte> apply(std::vector<std::byte> const& entry) {
    std::vector<std::byte> response(64);
    ++in.index.value;
    synod::detail::current_command = &scope;
    response.resize(state.apply(in, entry, response));
    synod::detail::current_command = nullptr;
    return response;
  }
  std::vector<std::byte> run(auto const& call) {
    std::vector<std::byte> entry(typed::whole_call_size(call));
    typed::encode_whole_call(call, entry).value();
    return apply(entry);
  }
  /// As the only node, whose locks have this `version`.
  void announce(std::uint32_t version) {
    auto known = typed::known_versions();
    known.at(2).rules = version;
    std::vector<std::byte> entry;
    synod::machine::detail::append(entry, synod::detail::announcement_number,
                                   synod::version_announcement{{{1}, known[0]}, {{1}}});
    for (std::size_t n = 1; n < known.size(); ++n) synod::machine::detail::append(entry, known[n]);
    apply(entry);
  }
  void begin_era() { state.era_began(in, {scope.era_floor += 1'000'000}); }
  void pass(synod::clamped_duration span) {
    in.now = in.now + span;
    state.expire(in.now);
  }
  void set_limit(std::string const& name, std::uint64_t value) {
    synod::detail::change_limits(
        state, [&](auto const& one) { return one.name == name ? value : one.value; });
  }
  /// Each lease requests one lock, named by its number.
  call_status acquire(std::uint64_t lease, synod::clamped_duration ttl = 60s, bool waits = true) {
    run(synod::grant_lease{ttl, {lease}});
    lock_calls::acquire call{{lease}, 1, std::to_string(lease)};
    if (!waits) call.max_wait = synod::duration{};
    auto const response = run(call);
    return response.at(0) == std::byte{1} ? call_status::done
                                          : static_cast<call_status>(response.at(2));
  }
  bool holds(std::uint64_t lease) const {
    return locks()
        .query(lock_calls::get_holder{std::to_string(lease)})
        .answer()
        ->value()
        .has_value();
  }
  bool is_paused() {
    call_status const status = acquire(1000 + in.index.value, 1ms, false);
    return status == call_status::busy;
  }
};

TEST_CASE_METHOD(era_rig, "locks: a new era grants none until the longest TTL has passed",
                 "[new_era_grants_locks][lock_ttl_is_unlimited]") {
  CHECK(acquire(1, 61s) == call_status::invalid_ttl);
  CHECK(locks().claims.empty());
  begin_era();
  CHECK(is_paused());
  pass(59s);
  REQUIRE(acquire(2) == call_status::done);
  CHECK(!holds(2));
  SECTION("by default") {
    CHECK((locks().next_deadline() == in.now + 1s));
    pass(1s);
  }
  SECTION("or until an administrator ends the wait") {
    set_limit("locks.awaits_holders", 0);
    CHECK((locks().next_deadline() <= in.now));
    pass(1ms);
  }
  SECTION("a higher ceiling extends the wait, and a lower one does not shorten it") {
    set_limit("locks.max_ttl_ms", 1000);
    pass(1ms);
    set_limit("locks.max_ttl_ms", 90'000);
    pass(30s);
    CHECK(!holds(2));
    pass(1s);
  }
  CHECK(holds(2));
  CHECK(!is_paused());
  CHECK(!locks().next_deadline());
}

TEST_CASE_METHOD(era_rig, "locks: the wait covers the TTLs of an earlier ceiling") {
  set_limit("locks.max_ttl_ms", 300'000);
  REQUIRE(acquire(1, 300s) == call_status::done);
  set_limit("locks.max_ttl_ms", 10'000);
  begin_era();
  run(synod::revoke_lease{{1}});
  pass(1s);
  begin_era();  // from a backup that was taken during the wait
  pass(299s);
  CHECK(is_paused());
  pass(1s);
  CHECK(!is_paused());
}

TEST_CASE_METHOD(era_rig, "locks: version 1 has no ceiling, and its era waits after the upgrade",
                 "[old_backup_grants_locks]") {
  announce(1);
  REQUIRE(acquire(1, 90s) == call_status::done);
  begin_era();
  announce(1);
  CHECK(synod::detail::used_members(locks(), co::lock_machine{}) <= 10);  // as many as 0.3.0 has
  SECTION("unless it has granted locks already") {
    CHECK(!is_paused());
    announce(2);
  }
  SECTION("once") {
    announce(2);
    pass(89s);
    CHECK(is_paused());
    pass(1s);
    announce(2);
  }
  CHECK(!is_paused());
}

TEST_CASE_METHOD(era_rig, "locks: a snapshot of version 2 continues the wait") {
  synod::test::stored_fixture const stored{"locks-version-2"};
  std::string const bytes = synod::test::file_contents(stored / "snapshot");
  // With a ceiling of 30 s, an era began at 1 s, and lease 1 requested its lock at 2 s.
  state = state.restored(std::as_bytes(std::span{bytes})).value();
  CHECK((locks().max_ttl == synod::seconds(30)));
  pass(30s);
  CHECK(!holds(1));
  pass(1s);
  CHECK(holds(1));
}

}  // namespace
}  // namespace locks_test
