// SPDX-License-Identifier: BSL-1.0
// A byte-level state machine behaves the same with and without its type.
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/kv.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"
#include "synod/runtime/node/state_check.hpp"
#include "tests/runtime/service/byte_machines.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/session_script.hpp"

namespace any_machine_test {

using namespace synod;
using namespace synod::test;
using byte_machines::bare, byte_machines::saved, byte_machines::clocked;
using byte_machines::expiring, byte_machines::hooked, byte_machines::byte_view;
using synod::detail::erase_type;
using synod::runtime::any_machine;

/// Hashes of what was observed after each entry of the script.
struct transcript {
  std::uint64_t responses = 0;  ///< and deadlines, halts, buffer sizes and kinds of calls
  std::uint64_t snapshots = 0;  ///< and the entries with the initial state
  std::uint64_t digests = 0;    ///< of the state check
};

byte_view bytes_of(std::string_view text) { return std::as_bytes(std::span{text}); }
bytes entry_of(auto const&... fields) {
  bytes entry;
  machine::detail::append(entry, fields...);
  return entry;
}

template <class Inner>
class script {
  using sessions = machine::sessions<Inner>;
  using history = typename sessions::history_access;

 public:
  script(Inner initial, bool saves)
      : state_(sessions::make({}, std::move(initial)).value()), like_(state_), saves_(saves) {}

  /// `logged` is the leader's initial state.
  transcript run(Inner logged, std::string_view limit) {
    runtime::check_status<Inner> check;
    check.hasher = std::make_unique<runtime::state_hasher<Inner>>();
    check.describe_format(state_.inner());
    digests_.number(check.format);
    apply(advance(seconds(1)));
    adopt(sessions::make({}, std::move(logged)).value());
    apply(command(machine::session_protocol{one_history_version}));
    use_sessions();
    apply(entry_of(machine::session_verb::set_limit, bytes_of(limit), std::uint64_t{2}));
    reload();
    apply(entry_of(machine::detail::seal_verb, true));
    apply(command(machine::session_direct{bytes_of("\xff\xff is no announcement")}));
    apply(open());
    apply(command(machine::detail::session_era{1'000'000}));
    reload();
    apply(command(machine::session_direct{}));
    return {responses_.value(), snapshots_.value(), digests_.value()};
  }

 private:
  void adopt(sessions const& leader) {
    bytes whole;
    bytes entry;
    history::save_initial_state(leader, whole);
    history::write_chunk(whole, 0, whole.size(), entry);
    snapshots_.add(entry);
    apply(entry);
  }
  void use_sessions() {
    auto const set = [](std::string_view key) {
      return command(machine::kv_set{bytes_of(key), bytes_of("value"), machine::kv_condition::none,
                                     machine::kv_lifetime::limited, seconds(3)});
    };
    apply(open());
    log_index const closes = index_;
    apply(open(seconds(5)));
    apply(request(closes, 1, 1, set("a")));
    apply(request(closes, 1, 1, set("a")));
    apply(advance(seconds(2)));
    apply(command(machine::session_direct{set("b")}));
    apply(close(closes));
    apply(advance(seconds(4)));
    apply(command(machine::session_direct{command(machine::kv_add{bytes_of("n"), 7})}));
    apply(advance(seconds(8)));
    apply(entry_of(machine::session_verb::list_limits));
  }
  void apply(bytes const& entry) {
    bytes out(state_.max_response_bytes());
    responses_.number(out.size());
    index_ = next(index_);
    responses_.add(byte_view{out}.first(state_.apply(index_, entry, out)));
    responses_.add(byte_view{out}.first(state_.query(command(machine::kv_count{}), out)));
    responses_.add(state_.next_deadline());
    responses_.add(state_.halted().code == errc::ok);
    responses_.number(state_.call_kind(entry));
    observe_snapshots();
    runtime::hashed_state const hashed = runtime::hash_state(state_.inner());
    runtime::state_digest const digest = hashed.digest.value();
    for (auto const each : {digest.saved, digest.unordered, digest.fingerprint, hashed.bytes})
      digests_.number(each);
    digests_.number(state_.fingerprint());
  }
  void observe_snapshots() {
    if constexpr (saveable<Inner>) {
      if (!saves_) return;
      bytes const whole = snapshot_of(state_);
      snapshots_.add(whole);
      for (bool const fallback : {false, true})
        snapshots_.add(detail::saves_within(state_, 4, fallback));
      auto const streams_the_same = [&](auto view) {
        bytes streamed;
        stream_snapshot(view, [&](byte_view chunk, std::uint64_t) {
          return streamed.insert(streamed.end(), chunk.begin(), chunk.end()), true;
        });
        CHECK(streamed == whole);
      };
      streams_the_same(runtime::saved_view<sessions const&>{state_});
      snapshots_.add(runtime::has_frozen_view(state_));
      if (runtime::has_frozen_view(state_)) runtime::with_frozen_view(state_, streams_the_same);
    }
  }
  /// As a restarted node does, and as one whose limits are those of the log.
  void reload() {
    if constexpr (saveable<Inner>) {
      if (!saves_) return;
      state_ = machine_of(snapshot_of(state_), state_).value();
      state_ = machine_of(snapshot_of(state_), like_).value();
      bytes damaged;
      history::save_own(state_, damaged);
      for (std::byte const each : bytes_of("ends like a DSK1")) damaged.push_back(each);
      snapshots_.add(bytes_of(state_.restored(damaged).error().what));
    }
  }

  sessions state_;
  sessions like_;
  bool saves_;
  log_index index_;
  detail::fingerprint_fold responses_;
  detail::fingerprint_fold snapshots_;
  detail::fingerprint_fold digests_;
};

void check_equal(transcript const& found, transcript const& golden) {
  CHECK(found.responses == golden.responses);
  CHECK(found.snapshots == golden.snapshots);
  CHECK(found.digests == golden.digests);
}

template <class Machine>
void check_script(transcript const& golden, std::string_view limit = "sessions.max_sessions") {
  Machine logged;
  logged.apply(log_index{1}, command(machine::kv_add{bytes_of("n"), 1}), {});
  check_equal(script<Machine>{{}, saveable<Machine>}.run(logged, limit), golden);
  INFO("without its type");
  any_machine const initial = erase_type<Machine>({});
  CHECK_FALSE(initial.is_typed());
  CHECK(initial.is_saveable() == saveable<Machine>);
  CHECK(initial.value<Machine>() == Machine{});
  check_equal(script<any_machine>{initial, saveable<Machine>}.run(
                  erase_type<Machine>(std::move(logged)), limit),
              golden);
}

// The golden values come from the code in which a node was a template over the machine.
TEST_CASE("byte-level machines: responses, snapshots and digests have their golden values") {
  SECTION("no hook") {
    check_script<bare>({0xe5327cb5e093c303, 0xedf8bea8b9934035, 0xf0be462fdb0a7c62});
  }
  SECTION("save") {
    check_script<saved>({0x3fcd0e0411b826fe, 0xba8b5a98996a2f83, 0x19e2ef8fcceae959});
  }
  SECTION("advance") {
    check_script<clocked>({0x0bfeed563b92337a, 0x1b230d44740fc738, 0x8a3690f2de9adbb4});
  }
  SECTION("expire") {
    check_script<expiring>({0x47722617671c1d53, 0xedf8bea8b9934035, 0xd4ca791aca77068e});
  }
  SECTION("all hooks") {
    check_script<hooked>({0x7cae4e0a5914f9ae, 0xe4dfdd3d97080710, 0x47406acecfac6b5e},
                         "test.limit");
  }
  SECTION("kv") {
    check_script<machine::kv>({0x0af0ae59965215a4, 0x8a7420ceb29dcf8e, 0xbb20f8c582458032},
                              "kv.max_keys");
  }
}

TEST_CASE("any_machine: passes on the hooks that only a node calls") {
  bytes const read = command(machine::kv_get{});
  bytes const write = command(machine::kv_set{bytes_of("key"), bytes_of("value")});

  any_machine const without = erase_type<saved>({});
  CHECK_FALSE(without.allows_when_full(read));
  CHECK_FALSE(without.state_bytes());
  synod::detail::overhead_count count;
  CHECK(without.synod_memory_overhead(count) == 0);
  CHECK_FALSE(detail::hash_cost(without));
  CHECK(without.disk() == nullptr);
  CHECK(without.known_versions().empty());

  any_machine const with = erase_type<hooked>({});
  CHECK(with.allows_when_full(bytes(1)));
  CHECK_FALSE(with.allows_when_full(bytes(2)));
  CHECK(with.state_bytes() == 77U);
  CHECK(with.synod_memory_overhead(count) == 88);

  any_machine keys = erase_type<machine::kv>({});
  keys.apply(log_index{1}, write, {});
  CHECK(keys.allows_when_full(read));
  CHECK_FALSE(keys.allows_when_full(write));
  CHECK(detail::hash_cost(keys) == 40U);
  CHECK(keys.synod_features().reads_once);
  CHECK_FALSE(with.synod_features().reads_once);
}

TEST_CASE("any_machine: a frozen view outlives its machine, and stops when the sink does") {
  auto view = erase_type<hooked>({}).freeze();
  CHECK(view.saved_size() == 8);
  std::size_t chunks = 0;
  view.save([&](byte_view) { return ++chunks, false; });
  CHECK(chunks == 1);
}

}  // namespace any_machine_test
