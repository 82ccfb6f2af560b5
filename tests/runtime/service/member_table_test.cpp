// SPDX-License-Identifier: BSL-1.0
// Generations in the log, and the admission rules of both kinds of service.
#include "synod/runtime/plain/member_table.hpp"

#include <array>
#include <memory>
#include <string>

#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/plain/member_registry.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "tests/support/catch.hpp"

namespace {
namespace member_table_test {

using namespace synod;
using namespace synod::adapters;
using namespace synod::runtime;

/// Voters 1 and 2, and node 3 in the given role.
membership group_with(std::optional<bool> third_votes) {
  membership who;
  who.add_voter({1});
  who.add_voter({2});
  if (third_votes)
    who.members.push_back({.node = {3}, .incoming = *third_votes, .learner = !*third_votes});
  return who;
}
synod::runtime::node_list listed() { return {{{1}, {}}, {{2}, {}}, {{3}, {}}}; }
std::string next_text(std::string const& table, membership const& group,
                      std::optional<application> asks = {}) {
  std::span<application const> const all{asks ? &*asks : nullptr, asks ? 1U : 0U};
  auto const next = next_table(parse_table(table).value(), listed(), group, all, {{20}, {5}});
  return next ? table_text(*next) : "unchanged";
}

TEST_CASE("members: an ID becomes vacant before it is added, and is assigned without a vote",
          "[voter_changes_its_disk]") {
  std::string const held = "4 7 3 6 300 10 4";
  std::string const vacant = "5 8 3 8 0 0 0";
  CHECK(next_text(held, group_with({})) == vacant);
  CHECK_FALSE(admissible_nodes(parse_table(held).value(), listed(), group_with({})));
  CHECK(next_text(vacant, group_with({}), application{{3}, 301, 8}) == "unchanged");
  CHECK(next_text(vacant, group_with(false), application{{3}, 301, 8}) == "5 9 3 8 301 20 5");
  CHECK(next_text(vacant, group_with(false), application{{3}, 301, 6}) == "unchanged");
  CHECK(next_text(vacant, group_with(true), application{{3}, 301, 8}) == "unchanged");
  CHECK(admissible_nodes(parse_table(vacant).value(), listed(), group_with(true)).value().size() ==
        2);
  application const empty_node{{3}, 301, application::unrecorded};
  CHECK(next_text(held, group_with(true), empty_node) == "unchanged");
  CHECK(next_text("4 7", group_with(true), empty_node) == vacant);
}

TEST_CASE("members: a full table drops the oldest ID that has left") {
  member_table table = parse_table("4 7 2 1 200 5 1").value();
  while (table.records.size() < member_table::max_records)
    table.records.push_back({{100 + table.records.size()}, 2, 1, {{6}, {1}}});
  member_table const next = next_table(table, listed(), group_with({}), {}, {{20}, {5}}).value();
  CHECK(next.records.size() == member_table::max_records);
  CHECK(next.find({2}) != nullptr);
  CHECK(next.find({101}) == nullptr);
  CHECK_FALSE(parse_table(table_text(next) + " 9 9 9 9 9"));
}

TEST_CASE("members: the formats of protocol 9 are fixed") {
  member_table const table{{4}, 7, {{{3}, 6, 300, {{10}, {4}}}, {{5}, 7, {}, {}}}};
  std::string const text = "4 7 3 6 300 10 4 5 7 0 0 0";
  CHECK(table_text(table) == text);
  CHECK((parse_table(text) == table));
  auto const framed = framed_table(table);
  auto const entry = payload_reader{{framed, 1}}.next();
  CHECK(std::string(reinterpret_cast<char const*>(entry.data()), entry.size()) == "\x81" + text);
  for (char const* const bad : {"", "4", "4 7 3", "4 7 x", "4 7 ", "-1 7"})
    CHECK_FALSE(parse_table(bad));

  any_log log{std::make_shared<memory_disk>(1)};
  log.put_note("members", "4 x");
  CHECK(member_registry{{1}, log}.open(true).code == errc::corrupt);
}

struct core_view {
  synod::configuration group;
  bool leads = false;
  synod::configuration const& members() const { return group; }
  synod::leadership leadership() const { return {{}, {}, leads}; }
};

TEST_CASE("members: only the assigned disk counts, and only in configurations that mean it",
          "[earlier_holders_count]") {
  auto const disk = std::make_shared<memory_disk>(1);
  REQUIRE(disk->bootstrap(group_with(true)));
  any_log log{disk};
  member_registry members{{1}, log};
  REQUIRE(members.open(true).code == errc::ok);
  members.merge("4 7 3 6 300 10 4");
  members.merge("3 9 3 9 299 12 3");  // of an earlier term
  CHECK(log.note("members") == "4 7 3 6 300 10 4");
  auto const counts = [&](std::uint64_t from_disk, log_position at, raft::message_type type) {
    members.connected({{}, {3}, {}, from_disk, 0, {}});
    raft::message sent;
    sent.type = type;
    return members.accepts({3}, sent, core_view{{at, group_with(true)}});
  };
  using enum raft::message_type;
  CHECK(counts(300, {{11}, {4}}, vote_reply));
  CHECK_FALSE(counts(299, {{11}, {4}}, vote_reply));
  CHECK_FALSE(counts(300, {{9}, {5}}, vote_reply));
  CHECK_FALSE(counts(300, {{11}, {3}}, vote_reply));
  CHECK(counts(300, {{9}, {3}}, append));
}

TEST_CASE("admission: each kind of evidence has its reason", "[lagging_peers_reject_generations]") {
  using enum hello_refusal;
  auto const reason = [](disk_sighting const& seen, std::uint64_t generation = 0) {
    node_evidence owner{{2}, 20, {{3, 33, {1, 5}}, {4, 44, {1, 9}}}, {}, generation, {2, 12}};
    owner.has_entries = true;
    node_evidence const witness{{1}, 10, {{1, 11, {}}}, {seen}};
    admission const at_witness = admit(witness, owner);
    CHECK_FALSE(at_witness.fences);
    CHECK(admit(owner, witness).fences.has_value() == at_witness.rejects.has_value());
    return at_witness.rejects ? std::optional{at_witness.rejects->reason.why} : std::nullopt;
  };
  CHECK_FALSE(reason({20, 0, 4, 44, {2, 12}}));
  CHECK_FALSE(reason({21, {}, 9, 99, {9, 9}}));
  CHECK_FALSE(reason({21, 5}, 6));
  CHECK((reason({21, 0}) == another_incarnation));
  CHECK((reason({21, 7}, 6) == superseded));
  CHECK((reason({20, 0, 5, 55}) == older_life));
  CHECK((reason({20, 0, 3, 34}) == second_process));
  CHECK((reason({20, 0, 3, 33, {1, 10}}) == lost_state));
}

TEST_CASE("admission: another history stops only a provisional node") {
  bool const is_provisional = GENERATE(false, true);
  bool const has_entries = GENERATE(false, true);
  node_evidence self{{1}, 10, {{1, 11, {}}}};
  node_evidence peer{{2}, 20, {{1, 22, {}}}};
  self.history.disks = {{{1}, 10}, {{3}, 30}};
  peer.history.disks = {{{2}, 20}, {{3}, 31}};
  self.is_provisional = is_provisional;
  self.has_entries = true;
  peer.has_entries = has_entries;
  admission const verdict = admit(self, peer);
  CHECK((verdict.rejects.value().reason.why == hello_refusal::another_history));
  CHECK(verdict.fences.has_value() == (is_provisional && has_entries));
}

}  // namespace member_table_test
}  // namespace
