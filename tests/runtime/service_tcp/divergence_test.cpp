// SPDX-License-Identifier: BSL-1.0
// Divergence over TCP, and hashing in a thread or a child process.
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <vector>

#include "synod/machine/kv.hpp"
#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/service.hpp"
#include "synod/service/go_on_alone.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"

namespace divergence_test {

using namespace synod;
using runtime::background_hasher;
using runtime::comparison;
using runtime::hash_state;
using runtime::hashed_state;
using test::eventually;

struct fill {
  int count = 0;
};
struct receipt {
  int count = 0;
};
struct longer_receipt {
  int count = 0;
  int extra = 0;
};

struct table {
  using calls = synod::calls<fill>;
  std::unordered_map<int, int> held;

  receipt apply(fill const& call) {
    for (int key = 0; key < call.count; ++key) ++held[key];
    return {call.count};
  }
};
/// The same layout as `table`.
struct faulty_table {
  using calls = synod::calls<fill>;
  std::unordered_map<int, int> held;

  receipt apply(fill const& call) { return --held[0], receipt{call.count}; }
};
/// Has another member, a longer response and another iteration order.
struct upgraded_table {
  using calls = synod::calls<fill>;
  std::unordered_map<int, int> held;
  int added = 7;

  longer_receipt apply(fill const& call) {
    for (int key = call.count; key-- > 0;) ++held[key];
    return {call.count, 1};
  }
};

struct text_machine {
  std::string text;
  std::uint64_t hash = 0;

  static std::size_t apply(log_index, std::span<std::byte const>, std::span<std::byte>) noexcept {
    return 0;
  }
  std::uint64_t fingerprint() const noexcept {
    return text == "pid" ? static_cast<std::uint64_t>(::getpid()) : hash;
  }
  void save(std::vector<std::byte>& out) const {
    if (text == "throws") throw std::runtime_error(text);
    if (text == "dies") ::_exit(1);
    if (text == "hangs") ::pause();
    for (char const each : text) out.push_back(static_cast<std::byte>(each));
  }
  result<text_machine> restored(std::span<std::byte const>) const { return *this; }
  bool operator==(text_machine const&) const = default;
};

namespace {

hashed_state outcome_of(auto& hasher) {
  std::optional<hashed_state> done;
  REQUIRE(eventually([&] { return (done = hasher.take()).has_value(); }));
  return done.value();
}
bool verifies(auto& node, log_index at_least) {
  return eventually([&] { return node.metrics().state_verified >= at_least; });
}
/// Node 3 has to run for the protocol version to come into force, but must not break a tie.
service_options abstaining(test::three_nodes const& three) {
  service_options options = three.options(3);
  options.state_check_percent = 0;
  return options;
}

}  // namespace

TEST_CASE("a diverged node stops, names the index, and starts again only by force") {
  test::three_nodes three;
  {
    service<faulty_table> first{three.options(1)};
    service<table> second{three.options(2)};
    auto third = std::make_unique<service<table>>(abstaining(three));
    auto const is_current = [](auto& node) { return node.metrics().protocol == protocol_version; };
    REQUIRE(eventually([&] { return is_current(first) && is_current(second); }));
    third.reset();
    REQUIRE(second.call(fill{1}));
    REQUIRE(eventually([&] { return second.metrics().state_diverged != log_index{}; }));
    CHECK(second.call(fill{1}).status() == call_status::diverged);

    third = std::make_unique<service<table>>(three.options(3));
    REQUIRE(eventually([&] { return !first.failure().empty(); }));
    CHECK(first.failure().find("diverged at or before index") != std::string::npos);
    CHECK_FALSE(first.call(fill{1}));
    CHECK(eventually([&] { return second.metrics().state_diverged == log_index{}; }));
    CHECK(third->call(fill{1}));
  }
  CHECK_THROWS_AS(service<table>{three.options(1)}, service_error);

  std::string unused;
  any_log log = three.options(1).open_log({}, unused);
  REQUIRE(go_on_alone(log, {1}, "127.0.0.1:1", 77).code == errc::ok);
  service_options alone = three.options(1);
  alone.peers.erase(alone.peers.find(','));
  CHECK(service<table>{alone}.call(fill{1}));
}

TEST_CASE("an upgrade, a restored snapshot and unordered containers cause no alarm") {
  test::three_nodes three;
  service_options options = three.options(2);
  options.snapshot_entries = 2;
  service<table> old_node{three.options(1)};
  service<table> const third{abstaining(three)};
  {
    service<table> second{options};
    for (int i = 0; i < 5; ++i) REQUIRE(second.call(fill{20}));
  }
  service<upgraded_table> new_node{options};
  REQUIRE(new_node.call(fill{50}));
  log_index const written = std::max(old_node.metrics().applied, new_node.metrics().applied);
  CHECK(verifies(old_node, written));
  CHECK(verifies(new_node, written));
}

TEST_CASE("a user's byte machines differ only if both save and fingerprint do") {
  auto const compared = [](text_machine const& a, text_machine const& b) {
    return compare_states(hash_state(a).digest.value(), hash_state(b).digest.value());
  };
  CHECK(compared({"ab", 1}, {"ab", 2}) == comparison::equal);
  CHECK(compared({"ab", 1}, {"cd", 1}) == comparison::equal);
  CHECK(compared({"ab", 1}, {"ba", 2}) == comparison::different);
  CHECK(compared({"ab", 1}, {"ba", 0}) == comparison::equal);
  CHECK(compared({"ab", 0}, {"ac", 0}) == comparison::different);
  CHECK_FALSE(hash_state(text_machine{"throws"}).digest);
}

TEST_CASE("the time for which hashing blocks the event loop counts against the budget") {
  struct blocking_machine : text_machine {
    static bool saves_within(std::uint64_t) { return ::usleep(20'000) == 0; }
  };
  background_hasher<blocking_machine> hasher;
  hasher.begin({});
  CHECK(outcome_of(hasher).cost >= milliseconds(20));
}

TEST_CASE("a state that may be large is hashed in a child, whose failure is survived") {
  background_hasher<text_machine> hasher;
  text_machine const state{"pid"};
  auto const is_in_place = [&] {
    hasher.begin(state);
    auto const digest = outcome_of(hasher).digest.value();
    CHECK(digest.saved == hash_state(state).digest.value().saved);
    return digest.fingerprint == state.fingerprint();
  };
  CHECK_FALSE(is_in_place());
  CHECK(eventually(is_in_place));
  hasher.replaced(1 << 30);
  hasher.begin({"dies"});
  CHECK_FALSE(outcome_of(hasher).digest);
  hasher.begin({"hangs"});
  CHECK_FALSE(hasher.take());
}

TEST_CASE("a large typed state has the same hash in the background") {
  table large;
  large.apply({20'000});
  synod::runtime::any_machine const state{typed_machine<table>{large}};
  background_hasher<synod::runtime::any_machine> hasher;
  hasher.begin(state);
  CHECK(outcome_of(hasher).digest.value().saved == hash_state(state).digest.value().saved);
}

TEST_CASE("a frozen view has the hash of the state when it was frozen") {
  auto state = machine::kv::make({}, 1).value();
  auto other_seed = machine::kv::make({}, 2).value();
  std::vector<std::byte> const value(4000);
  auto const set = [&](machine::kv& in, int key) {
    machine::kv_set call;
    call.key = std::as_bytes(std::span{&key, 1});
    call.value = value;
    std::vector<std::byte> command(5000);
    command.resize(machine::encode_command(call, command).value());
    in.apply({}, command, {});
  };
  for (int key = 0; key < 100; ++key) set(state, key), set(other_seed, 99 - key);
  background_hasher<machine::kv> hasher;
  hasher.begin(state);
  set(state, 100);
  std::uint64_t const frozen = outcome_of(hasher).digest.value().saved;
  CHECK(frozen == hash_state(other_seed).digest.value().saved);
  CHECK(frozen != hash_state(state).digest.value().saved);
}

}  // namespace divergence_test
