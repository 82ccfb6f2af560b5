// SPDX-License-Identifier: BSL-1.0
// Every program reads the same values from a logged call, or stops.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/service/detail/rejected_commands.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/earlier_entries.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {
namespace replay_test {

namespace detail = synod::detail;
using bytes = std::vector<std::byte>;
using synod::call_status;
using synod::errc;

int default_fee = 0;  // stands for a clock, or for a change of the source

enum class old_tier : std::uint8_t { basic };
enum class new_tier : std::uint8_t { basic, gold };
constexpr old_tier last_value(old_tier) { return old_tier::basic; }
constexpr new_tier last_value(new_tier) { return new_tier::gold; }

struct old_pay {
  old_tier tier{};
  int fee = default_fee;
};
struct new_pay {
  new_tier tier{};
  int fee = default_fee;
  int tip = default_fee;
};
template <class Pay, class Order = std::less<>>
struct echo {
  struct tag {
    std::set<int, Order> ids;
  };
  using calls = synod::calls<Pay, tag, int>;

  Pay apply(Pay const& call) { return call; }
  void apply(tag const&) {}
  Pay apply(int fee) { return {{}, fee}; }
};
using older = echo<old_pay>;
using newer = echo<new_pay>;

template <class Machine, class Call>
bytes encoded(Call const& call, bool is_whole = true) {
  if (!is_whole) return synod::test::trimmed_call<Machine>(call);
  bytes all(64);
  all.resize(synod::typed_machine<Machine>::encode_whole_call(call, all).value());
  return all;
}
template <class Machine>
bytes announcement() {
  return synod::typed_machine<Machine>::announcement({1}, {{1}});
}

struct test_node {
  using sessions = synod::machine::sessions<synod::runtime::any_machine>;

  template <class Machine>
  test_node(Machine initial, bytes const& version)
      : state(sessions::make({}, detail::erase_type<Machine>(Machine{initial})).value()) {
    scope().is_checked = true;
    apply(version);
  }
  detail::command_scope& scope() { return sessions::history_access::commands(state); }

  /// What the node would log.
  bytes admit(bytes const& call) const {
    synod::runtime::call_catalog const calls{state.inner().types()};
    bytes const adapted =
        synod::runtime::call_adapter<synod::runtime::any_machine>{calls, state.inner()}(call);
    return adapted.empty() ? call : adapted;
  }
  bytes apply(bytes const& call) {
    bytes entry;
    synod::machine::detail::append(entry, synod::machine::session_verb::direct, call);
    bytes out(128);
    out.resize(state.apply({++index}, entry, out));
    auto const response = synod::machine::read_response(out).value().response;
    return {response.begin(), response.end()};
  }
  call_status status_of(bytes const& call) { return detail::status_in(apply(call)); }

  sessions state;
  std::uint64_t index = 10;
};

TEST_CASE("calls and responses keep a value that equals a default") {
  test_node node{older{}, announcement<older>()};
  default_fee = 5;
  for (bytes const& call : {encoded<older>(old_pay{}), encoded<older>(5)}) {
    for (int const at_node : {5, 7}) {
      default_fee = at_node;
      bytes const response = node.apply(node.admit(call));
      default_fee = 9;
      CHECK(synod::read_reply<older, old_pay>(response).value().fee == 5);
    }
  }
}

TEST_CASE("a node logs the members that a caller has left out") {
  bool const is_whole = GENERATE(false, true);
  test_node node{newer{}, announcement<newer>()};
  default_fee = 5;
  bytes const logged = node.admit(encoded<older>(old_pay{}, is_whole));
  bytes const response = node.apply(logged);
  CHECK(synod::read_reply<older, old_pay>(response).value().fee == 5);
  if (!is_whole) CHECK(detail::decode_open<old_pay>(std::span{response}.subspan(1)));
  default_fee = 7;
  CHECK(synod::read_reply<newer, new_pay>(node.apply(logged)).value().tip == 5);
}

TEST_CASE("a call that outgrows the limit when it is completed is rejected") {
  test_node node{newer{}, announcement<newer>()};
  bytes const call = encoded<older>(old_pay{});
  synod::runtime::call_catalog const calls{node.state.inner().types()};
  synod::runtime::call_adapter<synod::runtime::any_machine> const adapt{calls, node.state.inner(),
                                                                        call.size()};
  CHECK(node.status_of(adapt(call)) == call_status::not_understood);
}

TEST_CASE("a new member or enumerator waits for all nodes") {
  default_fee = 0;
  test_node node{newer{}, announcement<older>()};
  bytes const gold = encoded<newer>(new_pay{new_tier::gold});
  bytes const tip = encoded<newer>(new_pay{.tip = 1});
  CHECK(node.status_of(encoded<newer>(new_pay{})) == call_status::done);
  CHECK(node.status_of(gold) == call_status::not_understood);
  CHECK(node.status_of(tip) == call_status::not_understood);
  node.apply(announcement<newer>());
  CHECK(test_node::sessions::history_access::last_unrepeatable(node.state).value == node.index);
  CHECK(node.status_of(gold) == call_status::done);
  CHECK(node.status_of(tip) == call_status::done);
}

TEST_CASE("a replica rejects a whole command until a schema is in force") {
  test_node node{older{}, synod::test::without_schemas(announcement<older>())};
  CHECK(node.status_of(encoded<older>(old_pay{})) == call_status::not_understood);
  CHECK(node.status_of(encoded<older>(5)) == call_status::not_understood);
  CHECK(node.status_of(encoded<older>(old_pay{}, false)) == call_status::done);
  CHECK(node.status_of(encoded<older>(5, false)) == call_status::done);
  node.apply(announcement<older>());
  CHECK(node.status_of(encoded<older>(old_pay{})) == call_status::done);
}

TEST_CASE("garbage stops no replica, and all respond alike", "[invalid_keys_reach_the_log]") {
  default_fee = 0;
  test_node old_node{older{}, announcement<older>()};
  test_node new_node{newer{}, announcement<older>()};
  std::vector const samples{encoded<newer>(new_pay{{}, 1}), encoded<older>(old_pay{{}, 1}, false),
                            encoded<newer>(newer::tag{{1, 2, 3}}), encoded<newer>(1)};
  synod::splitmix64 random{1};
  std::set<call_status> seen;
  for (int round = 0; round < 2000; ++round) {
    bytes call = samples[random.below(samples.size())];
    call[random.below(call.size())] = static_cast<std::byte>(random.below(7) - 2);
    if (random.below(8) == 0) call.resize(random.below(call.size() + 2));
    bytes const logged = (round % 2 == 0 ? old_node : new_node).admit(call);
    bytes const response = old_node.apply(logged);
    REQUIRE(new_node.apply(logged) == response);
    seen.insert(detail::status_in(response));
  }
  CHECK(seen == std::set{call_status::done, call_status::not_understood});
  CHECK(old_node.state.halted().code == errc::ok);
  CHECK(new_node.state.halted().code == errc::ok);
}

TEST_CASE("a command that no longer decodes stops the node, unless it is rejected",
          "[skips_undecodable_commands]") {
  using reversed = echo<old_pay, std::greater<>>;
  bytes const logged = encoded<older>(older::tag{{1, 2}});
  test_node stopped{reversed{}, announcement<older>()};
  stopped.apply(logged);
  std::string const why = stopped.state.halted().what;
  REQUIRE(why.find("tag) no longer decodes") != std::string::npos);

  test_node node{reversed{}, announcement<older>()};
  auto const rejected = detail::rejected_in(why.substr(why.find(" 12-"), 12));
  node.scope().rejected = &rejected;
  CHECK(test_node{node}.status_of(encoded<older>(older::tag{{1}})) == call_status::done);
  CHECK(node.status_of(logged) == call_status::not_supported);
  CHECK(node.state.halted().code == errc::ok);
}

enum class reordered_tier : std::uint8_t { gold, basic };
constexpr reordered_tier last_value(reordered_tier) { return reordered_tier::basic; }
template <class Tier>
struct membership {
  using calls = synod::calls<Tier>;
  Tier tier{};
  void apply(Tier chosen) { tier = chosen; }
};

TEST_CASE("only a golden log shows that enumerators were reordered") {
  auto const replays_as_gold = []<class Tier>(membership<Tier> initial) {
    test_node node{initial, announcement<membership<new_tier>>()};
    REQUIRE(node.status_of(encoded<membership<new_tier>>(new_tier::gold)) == call_status::done);
    return node.state.inner().template value<membership<Tier>>().tier == Tier::gold;
  };
  CHECK(replays_as_gold(membership<new_tier>{}));
  CHECK(!replays_as_gold(membership<reordered_tier>{}));
}

TEST_CASE("only a well-formed ID of a command that is not applied is rejected") {
  std::string note;
  auto const add = [&](std::string const& id, bool is_sharded = false,
                       std::vector<std::uint64_t> const& lost = {}) {
    return detail::request_rejection(note, " 6-0000abcd", id, lost, is_sharded,
                                     [](std::uint32_t) { return synod::log_index{7}; })
        .code;
  };
  for (char const* id : {"", "8", "8-", "8-1234567", "8-1234567g", "-12345678", " 8-12345678",
                         "1:8-12345678", "99999999999999999999-12345678"})
    CHECK(add(id) == errc::bad_input);
  CHECK(add("8-12345678", true) == errc::bad_input);
  CHECK(add("7-12345678") == errc::bad_option);
  CHECK(add("8-12345678", false, {0}) == errc::bad_input);
  CHECK(add("6-0000abcd") == errc::ok);
  CHECK(note.empty());
  for (int twice = 0; twice < 2; ++twice) CHECK(add("3:8-0000abcd", true) == errc::ok);
  CHECK(note == " 3:8-0000abcd,r");
  note += " 9-00000001,f 10-00000002,x";
  CHECK(add("9-00000001", false, {2, 5}) == errc::ok);
  CHECK(add("10-00000002") == errc::bad_option);
  CHECK(note == " 3:8-0000abcd,r 9-00000001,c,2,5 10-00000002,x");
  for (int index = 100; index < 400; ++index)
    CHECK(add(std::to_string(index) + "-12345678") == errc::ok);
  CHECK(detail::requests_in(note).front().id.index == 400 - detail::max_rejected_commands);
}

}  // namespace replay_test
}  // namespace
// NOLINTEND(bugprone-chained-comparison)
