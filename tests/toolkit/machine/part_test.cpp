// SPDX-License-Identifier: BSL-1.0
// Machines with parts, of an older and a newer program, fed by one log.
#include "synod/machine/part.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/plain/required_versions.hpp"
#include "synod/runtime/plain/version_announcer.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;
using namespace synod::test::upgrade;

namespace {

template <int Which>
struct set_timer {
  instant at;
};
template <int Which>
struct timer {
  using calls = synod::calls<set_timer<Which>>;
  std::optional<instant> due;
  int rung = 0;

  void apply(set_timer<Which> const& s) { due = s.at; }
  std::optional<instant> next_deadline() const { return due; }
  void expire(instant) { due.reset(), ++rung; }
};

struct old_whole {
  using calls = calls_with_parts<>;
  part<first_program> count;
  part<timer<1>> bell{{instant{50}}};
};

// Its first part has a call, a member and a version more; it has a part and a call more itself.
struct add_and_ring {};
struct new_whole {
  static constexpr std::uint32_t version = 1;
  using calls = calls_with_parts<add_and_ring>;
  part<second_program> count;
  part<timer<1>> bell{{instant{50}}};
  part<timer<2>> gong{{instant{10}}};

  void apply(context const& in, add_and_ring const&) {
    count.apply(in, add{1});
    bell.apply(set_timer<1>{in.now});
  }
};

struct only_a_part_is_new {
  using calls = calls_with_parts<>;
  part<second_program> count;
  part<timer<1>> bell{{instant{50}}};
};

using older = typed_machine<old_whole>;
using newer = typed_machine<new_whole>;
using bytes = std::vector<std::byte>;

template <class Call>
bytes encoded(Call const& call) {
  bytes made(newer::whole_call_size(call));
  (void)newer::encode_whole_call(call, made).value();
  return made;
}
bool executes(auto& machine, bytes const& command) {
  std::array<std::byte, 64> out{};
  machine.apply(context{{1}, {7}, {}}, command, out);
  return out[0] == std::byte{1};
}
bytes saved(auto const& machine) {
  bytes all;
  machine.save(all);
  return all;
}

/// Founded by the older program; node 2 has the newer one by now.
struct half_upgraded {
  older one;
  newer two;

  half_upgraded() { starts<older>({1}), starts<older>({2}), starts<newer>({2}); }
  template <class Program>
  void starts(node_id node) {
    REQUIRE(tell(Program::announcement(node, {{1}, {2}})) == 2);
  }
  /// How many of them execute it.
  int tell(bytes const& command) { return executes(one, command) + executes(two, command); }
};

}  // namespace

TEST_CASE("a part keeps its numbers when the lists before it grow", "[part]") {
  bytes const command = encoded(set_timer<1>{});
  CHECK(bytes(command.begin(), command.begin() + 2) == bytes{std::byte{0}, std::byte{0x10}});
  older one;
  CHECK(executes(one, command));
  CHECK(one.value().bell->due == instant{});
  CHECK_FALSE(executes(one, encoded(multiply{})));  // not taken for the first call of the next part
  CHECK_FALSE(executes(one, encoded(add_and_ring{})));
  CHECK_FALSE(executes(one, encoded(set_timer<2>{})));
}

TEST_CASE("what is new in a part, and a new part, wait for all nodes", "[part]") {
  half_upgraded nodes;
  CHECK(nodes.tell(encoded(add{1})) == 2);
  CHECK(nodes.tell(encoded(multiply{2})) == 0);
  CHECK(nodes.tell(encoded(set_timer<2>{})) == 0);
  CHECK(nodes.two.value().count->held == 1);
  CHECK(nodes.two.next_deadline() == instant{50});

  nodes.starts<older>({2});  // it goes back
  nodes.starts<newer>({1});
  CHECK(nodes.tell(encoded(set_timer<2>{})) == 0);
  CHECK(nodes.one.halted().code == errc::ok);

  nodes.starts<newer>({2});
  CHECK(nodes.one.halted().code == errc::unknown);
  CHECK(nodes.two.next_deadline() == instant{10});
  CHECK(executes(nodes.two, encoded(multiply{2})));
  CHECK(executes(nodes.two, encoded(add_and_ring{})));
  CHECK(nodes.two.value().count->held == 102);  // by its own version, not that of the whole
  CHECK(nodes.two.value().bell->due == instant{7});
}

TEST_CASE("a newcomer must know what is in force of every part", "[part][OP31]") {
  typed_machine<only_a_part_is_new> state;
  auto const admits = [&](auto const& program) {
    return runtime::check_required_versions(program, runtime::required_versions(state)).code ==
           errc::ok;
  };
  CHECK(admits(older{}));
  REQUIRE(executes(state, older::announcement({2}, {{1}, {2}})));
  REQUIRE(executes(state, state.announcement({1}, {{1}, {2}})));
  CHECK(admits(older{}));
  REQUIRE(executes(state, state.announcement({2}, {{1}, {2}})));
  CHECK_FALSE(admits(older{}));
  CHECK(admits(newer{}));
}

TEST_CASE("only the parts expire whose deadline has come", "[part]") {
  newer machine;
  machine.expire(instant{10});
  CHECK(machine.value().bell->rung == 0);
  CHECK(machine.value().gong->rung == 1);
  CHECK(machine.next_deadline() == instant{50});
}

TEST_CASE("snapshots of parts cross versions both ways, until all nodes have the new one",
          "[part]") {
  half_upgraded nodes;
  nodes.tell(encoded(add{5}));
  nodes.one.expire(instant{50});
  nodes.two.expire(instant{50});
  CHECK(newer{}.restored(saved(nodes.one)).value() == nodes.two);
  CHECK(older{}.restored(saved(nodes.two)).value() == nodes.one);

  nodes.starts<newer>({1});
  CHECK_FALSE(older{}.restored(saved(nodes.two)));
  CHECK(newer{}.restored(saved(nodes.two)).value() == nodes.two);

  newer const as_by_itself{{{}, {}, {}}};  // which is not how the whole begins them
  CHECK(newer{}.restored(saved(as_by_itself)).value() == as_by_itself);
}

TEST_CASE("a hidden call is refused, and a lost part stops a node", "[part]") {
  struct closed {
    using calls = calls_with_parts<>;
    part<second_program, hidden<add>> count;
  };
  static_assert(!call_of<add, closed> && !expires<typed_machine<closed>>);
  typed_machine<closed> machine;
  CHECK_FALSE(executes(machine, encoded(add{1})));
  CHECK(executes(machine, encoded(multiply{2})));
  CHECK(machine.halted().code == errc::ok);
  CHECK(executes(machine, older::announcement({1}, {{1}})));
  CHECK(machine.halted().code == errc::unknown);
}

TEST_CASE("a leader raises the version where only a part is new", "[part][OP31]") {
  struct leader {
    synod::leadership leadership() const { return {{}, {}, true}; }
  };
  typed_machine<only_a_part_is_new> state;
  synod::runtime::version_announcer announcer{{1}, {}};
  auto const raises = [&] {
    synod::runtime::outstanding_calls calls;
    return !announcer.due(leader{}, state, std::array{node_version{{2}, {}}}, calls, {}).empty();
  };
  REQUIRE(executes(state, older::announcement({2}, {{1}, {2}})));
  CHECK_FALSE(raises());  // it announces itself first
  REQUIRE(executes(state, state.announcement({1}, {{0}, {1}, {2}})));
  CHECK_FALSE(raises());
  REQUIRE(executes(state, state.announcement({2}, {{0}, {1}, {2}})));
  CHECK(raises());
  REQUIRE(executes(state, state.announcement({1}, {{1}, {2}})));
  CHECK_FALSE(raises());
  CHECK(executes(state, encoded(multiply{2})));
}
