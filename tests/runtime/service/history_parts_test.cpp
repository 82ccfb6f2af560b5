// SPDX-License-Identifier: BSL-1.0
// The join barrier and the shared marks. tests/runtime/sim/node/scenarios.hpp runs them in whole
// nodes.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "synod/machine/sessions.hpp"
#include "synod/runtime/plain/backup_source.hpp"
#include "synod/runtime/plain/history_claim.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "synod/sim/detail/node_disk.hpp"
#include "tests/runtime/sim/node/machine.hpp"
#include "tests/support/catch.hpp"

namespace {

namespace parts = synod::runtime;

TEST_CASE("an empty node joins only once the leader's probe is committed",
          "[joins_at_stale_commit]") {
  synod::any_log log{std::make_shared<synod::detail::node_sim::node_disk>(1U, synod::duration{})};
  synod::raft::message probe;
  probe.type = synod::raft::message_type::append;
  probe.term = {4};
  probe.position = {{20}, {3}};
  probe.commit = {2};
  CHECK_FALSE(parts::join_barrier{log}.accepts(probe));
  probe.commit = {21};
  CHECK(parts::join_barrier{log}.accepts(probe));
  CHECK(log.note("joined at").value_or("") == "21 4");
  CHECK(parts::join_barrier{log}.is_ahead_of({{20}, {4}}));
  probe.term = {3};
  CHECK_FALSE(parts::join_barrier{log}.accepts(probe));
}

struct unsaveable {
  static std::size_t apply(synod::log_index, std::span<std::byte const>,
                           std::span<std::byte>) noexcept {
    return 0;
  }
  static std::uint64_t fingerprint() noexcept { return 0; }
  bool operator==(unsaveable const&) const = default;
};

template <class Machine>
bool backup_waits_after_recovery() {
  namespace machine = synod::machine;
  auto state = machine::sessions<Machine>::make({}, Machine{}).value();
  std::array<std::byte, 64> response{};
  auto const apply = [&](std::uint64_t index, auto const& command) {
    auto const framed = machine::framed_command(command);
    state.apply({index}, synod::payload_reader{{framed, 1}}.next(), response);
  };
  apply(2, machine::session_protocol{synod::history_version});
  apply(3, machine::detail::session_era{1000});
  REQUIRE(decltype(state)::history_access::of(state).era_floor == 1000);
  synod::any_log const log{
      std::make_shared<synod::detail::node_sim::node_disk>(1U, synod::duration{})};
  return parts::is_replay_unrecorded(state, log);
}

TEST_CASE("a backup waits for the snapshot after a recovery, unless the machine takes none") {
  CHECK(backup_waits_after_recovery<synod::detail::node_sim::chain_machine>());
  CHECK_FALSE(backup_waits_after_recovery<unsaveable>());
}

TEST_CASE("shared marks keep the highest of each disk, and drop the lowest at the limit") {
  parts::shared_marks marks;
  for (std::uint64_t disk = 1; disk <= parts::max_shared_marks + 1; ++disk)
    marks.merge({{1}, {disk, {1}, {2, disk}}});
  REQUIRE(marks.all().size() == parts::max_shared_marks);
  for (parts::shared_mark const& each : marks.all()) CHECK(each.mark.incarnation != 1);

  std::uint64_t const version = marks.version();
  marks.merge({{1}, {1, {1}, {2, 1}}});
  marks.merge({{1}, {5, {1}, {1, 99}}});
  CHECK(marks.version() == version);
  marks.merge({{1}, {5, {2}, {3, 0}}});
  CHECK(marks.version() > version);
}

TEST_CASE("a claim with truncated or too many shared marks is rejected") {
  parts::history_claim claim;
  claim.founders = "1,2,3";
  claim.shared = {{{2}, {3, {4}, {5, 6}}}};
  auto const bytes = parts::encode_claim(claim);
  CHECK((parts::encode_claim(parts::decode_claim(bytes).value()) == bytes));
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(parts::decode_claim(std::span{bytes}.first(size)).has_value());
  claim.shared.resize(parts::max_shared_marks + 1);
  CHECK_FALSE(parts::decode_claim(parts::encode_claim(claim)).has_value());
}

}  // namespace
