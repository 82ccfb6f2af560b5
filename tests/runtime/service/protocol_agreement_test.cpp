// SPDX-License-Identifier: BSL-1.0
// When a node proposes that a later protocol comes into force.
#include <cstdint>
#include <vector>

#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/machine.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

struct scripted_core {
  synod::leadership state;
  synod::configuration held;

  synod::leadership leadership() const { return state; }
  synod::configuration const& members() const { return held; }
};

}  // namespace

TEST_CASE("a protocol is proposed by the leader, once every reader of the log knows it (OP31)",
          "[OP31][OM13][upgrade_forgets_learners][upgrade_forgets_the_absent]"
          "[protocol_proposed_once]") {
  scripted_core core;
  core.state.leads = true;
  for (std::uint64_t const id : {1u, 2u, 3u}) core.held.who.add_voter({id});
  core.held.who.members.push_back({.node = {4}, .learner = true});
  std::vector<synod::group_member> const listed{{.node = {5}}};
  machine::sessions<machine::counter> state;
  std::vector<std::uint32_t> hellos(6, protocol_version + 1);

  synod::runtime::protocol_agreement agreement{{1}, seconds(1)};
  instant now;
  auto const due_after = [&](duration span) {
    now = now + span;
    return agreement.due(core, state, listed, [&](node_id n) { return hellos[n.value]; }, now);
  };
  auto const entry = [](std::uint32_t version) {
    return machine::framed_command(machine::session_protocol{version});
  };
  for (std::size_t const last : {3u, 4u, 5u}) {  // a voter, a learner, one that is to come
    CAPTURE(last);
    hellos[last] = 0;
    CHECK(due_after(seconds(1)) == entry(oldest_protocol_version));
    hellos[last] = protocol_version - 1;
    CHECK(due_after(seconds(1)) == entry(protocol_version - 1));
    hellos[last] = protocol_version + 1;
    CHECK(due_after(milliseconds(999)).empty());
    CHECK(due_after(milliseconds(1)) == entry(protocol_version));
  }

  // The next version does not wait for the retry of one that is in force.
  hellos[3] = 0;
  auto const first = due_after(seconds(1));
  state.apply({1}, std::span{first}.subspan(entry_header_bytes), {});
  CHECK(state.protocol() == oldest_protocol_version);
  CHECK(due_after(milliseconds(1)).empty());
  hellos[3] = protocol_version;
  CHECK(due_after(milliseconds(1)) == entry(protocol_version));

  core.state.leads = false;
  CHECK(due_after(seconds(1)).empty());
}
