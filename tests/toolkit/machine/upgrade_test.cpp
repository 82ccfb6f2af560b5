// SPDX-License-Identifier: BSL-1.0
// Nodes with an older and a newer program of one machine, fed by one log.
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/machine/typed_machine.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/earlier_entries.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;
using namespace synod::test::upgrade;

namespace {

using older = typed_machine<first_program>;
using newer = typed_machine<second_program>;
static_assert(may_halt<older> && may_halt<machine::sessions<older>>);

std::vector<node_id> const three{{1}, {2}, {3}};

/// One machine of each program, told the same.
struct both {
  older one;
  newer two;
  std::uint64_t index = 0;

  void tell(std::vector<std::byte> const& command) {
    std::array<std::byte, 64> out;
    ++index;
    one.apply(context{{index}, {}, {}}, command, out);
    two.apply(context{{index}, {}, {}}, command, out);
  }
  template <class Call>
  void tell(Call const& call) {
    std::vector<std::byte> bytes(64);
    bytes.resize(newer::encode_whole_call(call, bytes).value());
    tell(bytes);
  }
  bool agree() const { return one.value().held == two.value().held; }
};

}  // namespace

TEST_CASE("nodes act by what all of them know (OP31)", "[upgrade][OP31][calls_before_all_know]") {
  both nodes;
  for (node_id const each : three) nodes.tell(older::announcement(each, three));
  nodes.tell(add{1});

  // Two of three have the newer program.
  nodes.tell(newer::announcement({1}, three));
  nodes.tell(newer::announcement({2}, three));
  nodes.tell(add{1});
  nodes.tell(multiply{7});
  CHECK(nodes.two.value().held == 2);
  CHECK(nodes.agree());
  CHECK(nodes.one.halted().code == errc::ok);

  // One goes back, and forth again.
  nodes.tell(older::announcement({2}, three));
  nodes.tell(newer::announcement({3}, three));
  nodes.tell(multiply{7});
  CHECK(nodes.agree());
  CHECK(nodes.one.halted().code == errc::ok);

  nodes.tell(newer::announcement({2}, three));
  nodes.tell(add{1});
  nodes.tell(multiply{2});
  CHECK(nodes.two.value().held == 204);
  CHECK(nodes.two.halted().code == errc::ok);
  CHECK(nodes.one.halted().code == errc::unknown);  // and its node stops

  nodes.tell(older::announcement({3}, three));  // no way back
  nodes.tell(add{1});
  CHECK(nodes.two.value().held == 304);
}

TEST_CASE("a node that has left does not hold an upgrade up",
          "[upgrade][upgrade_waits_for_nobody]") {
  both nodes;
  for (node_id const each : three) nodes.tell(older::announcement(each, three));
  nodes.tell(newer::announcement({1}, {{1}, {2}, {4}}));
  nodes.tell(newer::announcement({2}, {{1}, {2}, {4}}));
  nodes.tell(multiply{1});
  CHECK(nodes.two.value().multiplied == 0);
  nodes.tell(newer::announcement({4}, {{1}, {2}, {4}}));
  nodes.tell(multiply{1});
  CHECK(nodes.two.value().multiplied == 1);
}

TEST_CASE("a machine to which no node has said anything does all it can", "[upgrade]") {
  both nodes;
  nodes.tell(add{1});
  nodes.tell(multiply{3});
  CHECK(nodes.one.value().held == 1);
  CHECK(nodes.two.value().held == 300);
}

TEST_CASE("new rules begin at one entry, wherever a node starts the new program (OP33)",
          "[upgrade][OP33][acts_by_own_version]") {
  std::vector<std::byte> one_more(64);
  one_more.resize(older::encode_whole_call(add{1}, one_more).value());
  std::vector<std::vector<std::byte>> log;
  for (auto const announcement : {older::announcement, newer::announcement}) {
    for (node_id const each : three) log.insert(log.end(), {announcement(each, three), one_more});
  }
  // The old program up to a snapshot; then the new one, which restarts after every entry.
  for (std::size_t upgraded_at = 0; upgraded_at < log.size() - 1; ++upgraded_at) {
    CAPTURE(upgraded_at);
    std::vector<std::byte> saved;
    older{}.save(saved);
    auto const run = [&](auto const& program, std::size_t i) {
      auto node = program.restored(saved).value();
      node.apply(log_index{i + 1}, log[i], {});
      saved.clear();
      node.save(saved);
    };
    for (std::size_t i = 0; i < log.size(); ++i)
      i < upgraded_at ? run(older{}, i) : run(newer{}, i);
    CHECK(newer{}.restored(saved)->value().held == 5 + 100);
  }
}

TEST_CASE("snapshots cross versions both ways (OP34)",
          "[upgrade][OP34][snapshot_forgets_version]") {
  both nodes;
  for (node_id const each : three) nodes.tell(older::announcement(each, three));
  nodes.tell(add{5});
  std::vector<std::byte> saved;
  nodes.one.save(saved);
  newer const next = newer{}.restored(saved).value();
  CHECK(next.value().held == 5);
  CHECK(next.value().multiplied == 0);
  CHECK(next == nodes.two);

  nodes.tell(newer::announcement({1}, three));
  nodes.tell(multiply{2});
  saved.clear();
  nodes.two.save(saved);
  CHECK(older{}.restored(saved).value() == nodes.one);

  for (node_id const each : three) nodes.tell(newer::announcement(each, three));
  saved.clear();
  nodes.two.save(saved);
  CHECK(newer{}.restored(saved).value() == nodes.two);
  CHECK(older{}.restored(saved).error().code != errc::ok);
}

TEST_CASE("no client speaks for a node", "[upgrade]") {
  older machine;
  std::array<std::byte, 64> out;
  machine.apply(context{{1}, {}, {9}}, newer::announcement({1}, {{1}}), out);
  CHECK(machine.halted().code == errc::ok);
  CHECK(machine == older{});
}

namespace {

// Two members more than `add` has, and a flag more in the answer.
struct longer_add {
  std::int64_t amount = 0;
  std::string note = "none";
  std::int64_t fee = 0;
};
struct receipt {
  std::int64_t held = 0;
  bool has_note = false;
};
struct program_with_fees {
  using calls = synod::calls<longer_add, sum>;
  std::int64_t held = 0;
  std::string notes;

  receipt apply(longer_add const& a) {
    held += a.amount - a.fee;
    if (a.note != "none") notes += a.note;
    return {held, a.note != "none"};
  }
  std::int64_t query(sum const&) const { return held; }
};
struct receipt_program {
  using calls = synod::calls<add, sum>;
  std::int64_t held = 0;
  std::string notes;

  receipt apply(add const& a) { return {held += a.amount}; }
  std::int64_t query(sum const&) const { return held; }
};
struct program_without_add {
  static constexpr std::uint32_t version = 2;
  using calls = synod::calls<retired, sum, multiply>;
  std::int64_t held = 0;
  std::int64_t multiplied = 0;

  std::int64_t apply(multiply const& m) { return held *= m.by; }
  std::int64_t query(sum const&) const { return held; }
};

struct reordered_add {
  std::string note;
  std::int64_t amount = 0;
};
struct changed_program {
  using calls = synod::calls<reordered_add, sum>;
  std::int64_t held = 0;

  std::int64_t apply(reordered_add const& a) { return held += a.amount; }
  std::int64_t query(sum const&) const { return held; }
};

template <class Machine, class Call>
std::vector<std::byte> bytes_of(Call const& call) {
  std::vector<std::byte> bytes(typed_machine<Machine>::whole_call_size(call));
  CHECK(typed_machine<Machine>::encode_whole_call(call, bytes).value() == bytes.size());
  return bytes;
}
template <class Machine>
std::vector<std::byte> told(Machine& machine, std::vector<std::byte> const& command) {
  std::vector<std::byte> out(64);
  out.resize(machine.apply(context{{1}, {}, {}}, command, out));
  return out;
}

}  // namespace

TEST_CASE("a command may get members at its end, which decide nothing until all know them (OP32)",
          "[upgrade][OP32][members_before_all_know]") {
  using before = typed_machine<receipt_program>;
  using after = typed_machine<program_with_fees>;
  CHECK(synod::test::trimmed_call<program_with_fees>(longer_add{5}) ==
        synod::test::trimmed_call<receipt_program>(add{5}));

  // An old log, read by the newer program.
  after later;
  told(later, bytes_of<receipt_program>(add{5}));
  CHECK(later.value().held == 5);
  CHECK(later.value().notes.empty());

  before one;
  after two;
  auto const tell_both = [&](std::vector<std::byte> const& command) {
    auto const said = told(one, command);
    CHECK(told(two, command) == said);
    CHECK(one.value().held == two.value().held);
    return before::decode_answer<add>(said);
  };
  for (node_id const each : three) (void)tell_both(before::announcement(each, three));
  (void)tell_both(after::announcement({1}, three));
  CHECK(tell_both(bytes_of<program_with_fees>(longer_add{5})).value().held == 5);
  // What some nodes cannot see, none does: refused, not half executed.
  CHECK(tell_both(bytes_of<program_with_fees>(longer_add{5, "none", 1})).error().code ==
        errc::bad_input);

  told(two, after::announcement({2}, three));
  told(two, after::announcement({3}, three));
  auto const said = told(two, bytes_of<program_with_fees>(longer_add{5, "none", 1}));
  CHECK(after::decode_answer<longer_add>(said).value().held == 9);
}

TEST_CASE("a retired command that is still in the log stops the node", "[upgrade]") {
  using before = typed_machine<second_program>;
  using after = typed_machine<program_without_add>;
  after node;
  for (node_id const each : three) told(node, before::announcement(each, three));
  CHECK(node.halted().code == errc::ok);
  told(node, bytes_of<second_program>(add{1}));
  CHECK(node.halted().code == errc::unknown);
}

TEST_CASE("once one node has retired a command, none executes it",
          "[upgrade][retired_once_all_know]") {
  using before = typed_machine<second_program>;
  using after = typed_machine<program_without_add>;
  before one;
  after two;
  auto const tell_both = [&](std::vector<std::byte> const& command) {
    auto const said = told(one, command);
    CHECK(told(two, command) == said);
    return said;
  };
  for (node_id const each : three) (void)tell_both(before::announcement(each, three));
  (void)tell_both(after::announcement({1}, three));
  std::int64_t const held = one.value().held;
  auto const refused = tell_both(bytes_of<second_program>(add{1}));
  CHECK(one.value().held == held);
  CHECK(before::decode_answer<add>(refused).error().code == errc::bad_input);
  CHECK(two.halted().code == errc::ok);
  (void)tell_both(before::announcement({1}, three));  // it goes back to the program before
  CHECK(before::decode_answer<add>(told(one, bytes_of<second_program>(add{1}))));
  (void)tell_both(after::announcement({1}, three));
  (void)tell_both(after::announcement({2}, three));
  (void)tell_both(after::announcement({3}, three));
  (void)told(two, bytes_of<second_program>(add{1}));
  CHECK(two.halted().code == errc::ok);
}

TEST_CASE("a call that has changed otherwise stops the first node that knows it", "[upgrade]") {
  typed_machine<changed_program> node;
  for (node_id const each : three) told(node, older::announcement(each, three));
  CHECK(node.halted().code == errc::unknown);
}

TEST_CASE("a version that contradicts the one in force does not replace it", "[upgrade]") {
  machine_version first;
  first.state.members = {1};
  machine_version other;
  other.state.members = {2};
  agreed_version agreed;
  agreed.hear({{{1}, first}, three}, true);
  for (node_id const each : three) agreed.hear({{each, other}, three}, false);
  CHECK(agreed.in_force.state.members == first.state.members);
}

TEST_CASE("a call that all nodes have retired stays retired, whatever they say later",
          "[upgrade]") {
  machine_version with_call;
  with_call.calls.resize(1);
  machine_version without = with_call;
  without.calls[0].is_retired = true;
  agreed_version agreed;
  agreed.hear({{{1}, with_call}, three}, true);
  for (node_id const each : three) agreed.hear({{each, without}, three}, false);
  for (node_id const each : three) agreed.hear({{each, with_call}, three}, false);
  CHECK(agreed.is_retired(0));
}
