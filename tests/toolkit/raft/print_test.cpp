// SPDX-License-Identifier: BSL-1.0
// What a Raft node and its messages show, with nothing included but synod/raft.hpp and a stream.
#include "synod/raft.hpp"

#include <array>
#include <sstream>
#include <string>

#include "synod/store/memory_log.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

struct plain_raft : raft::with<option::storage<memory_log>> {};

std::string shown(auto const& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

raft::message said(raft::message_type type, std::uint64_t term) {
  raft::message f;
  f.type = type;
  f.term = {term};
  return f;
}

}  // namespace

TEST_CASE("a node says who it is, whom it follows and where its log is", "[print]") {
  CHECK(shown(raft::core<plain_raft>{}) == "not started");

  membership who;
  for (std::uint64_t id = 1; id <= 3; ++id) who.add_voter({id});
  memory_log log;
  REQUIRE(log.bootstrap(who));
  auto const held = log.recover();
  auto const core = raft::core<plain_raft>::start({.self = {2}}, held.value(), {}).value();
  CHECK(shown(core) == "id 2, follower of nobody, term 0, log 1..1, commit 1");

  auto state = core.observe();
  state.leader = node_id{1};
  state.term = {5};
  state.log.append({{{2}, {5}}, {17}, entry_kind::payload});
  state.commit = {12};
  CHECK(shown(state) == "id 2, follower of 1, term 5, log 1..17, commit 12");
  state.role = raft::role::leader;
  state.log = raft::recent_runs{log_position{{9}, {4}}};
  state.deadline.reset();
  CHECK(shown(state) == "id 2, leader, term 5, log empty after 9, commit 12, stopped");
}

TEST_CASE("messages say what matters of their kind", "[print]") {
  using raft::message_type;
  raft::message f = said(message_type::append, 5);
  f.position = {{7}, {4}};
  f.commit = {6};
  CHECK(shown(f) == "append in term 5 after index 7 of term 4: no entries, commit 6");
  f.count = 3;
  f.entry_term = {5};
  CHECK(shown(f) == "append in term 5 after index 7 of term 4: 3 entries of term 5, commit 6");
  f.count = 1;
  f.kind = entry_kind::no_op;
  CHECK(shown(f) ==
        "append in term 5 after index 7 of term 4: 1 entry of term 5 (no_op), commit 6");
  f.type = message_type::append_reply;
  CHECK(shown(f) == "append_reply in term 5: no, they agree at most up to index 7 of term 4");
  f.yes = true;
  CHECK(shown(f) == "append_reply in term 5: yes, up to index 7");
  f.type = message_type::vote;
  CHECK(shown(f) == "vote in term 5, last entry index 7 of term 4");
  CHECK(shown(said(message_type::pre_vote_reply, 2)) == "pre_vote_reply in term 2: no");
  CHECK(shown(said(message_type::confirm, 2)) == "confirm in term 2, round 0");
  CHECK(shown(said(message_type::timeout_now, 2)) == "timeout_now in term 2");
  f = said(message_type::snapshot, 3);
  f.position = {{17}, {2}};
  f.number = 1024;
  f.count = 1024;
  f.total = 4096;
  CHECK(shown(f) ==
        "snapshot in term 3: bytes 1024 to 2047 of 4096 of the snapshot up to index 17 of term 2");
  f.type = message_type::snapshot_reply;
  CHECK(shown(f) ==
        "snapshot_reply in term 3: expects byte 1024 of the snapshot up to index 17 of term 2");
}

TEST_CASE("options, roles and what a log holds print themselves", "[print]") {
  CHECK(shown(raft::options{.self = {2}}) ==
        "id 2, election timeout 1 s, heartbeat 100 ms, at most 1048576 bytes a message, "
        "8192 entries in flight, 65536 uncommitted");
  CHECK(shown(raft::role::pre_candidate) == "pre_candidate");
  CHECK(shown(raft::message_type::append) == "append");
  CHECK(shown(refusal::not_leader) == "not_leader");
  CHECK(shown(entry_kind::no_op) == "no_op");

  membership who;
  CHECK(shown(who) == "nobody");
  who.add_voter({1});
  who.add_voter({3});
  CHECK(shown(who) == "voters 1 3");
  std::array const changes{membership_change{{1}, role_change::learner}, membership_change{{4}}};
  CHECK(shown(*who.entered(changes, true)) == "joint, from voters 1 3 to 3 4, learners 1");
  CHECK(shown(configuration{{{4}, {2}}, who}) == "voters 1 3 from index 4 of term 2 on");
  CHECK(shown(entry_run{{{3}, {2}}, {17}}) == "entries 3 to 17 of term 2 (payload)");
  CHECK(shown(entry_run{{{3}, {2}}, {3}, entry_kind::no_op}) == "entry 3 of term 2 (no_op)");
  CHECK(shown(snapshot_info{{{17}, {2}}, who, 4096}) ==
        "snapshot up to index 17 of term 2, 4096 bytes, voters 1 3");
  CHECK(shown(progress::after({9})) == "probe: has up to 0, next 10");
}
