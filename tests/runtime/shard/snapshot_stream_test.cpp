// SPDX-License-Identifier: BSL-1.0
// Snapshots of plain and sharded services need no second copy of the state, in either direction.
#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/node/saved_view.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "tests/runtime/shard/upgrade_machines.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_snapshot.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace sharding = synod::runtime::sharding;
using synod::runtime::any_machine;
using synod::test::stored_snapshot;
using bank_with_part = upgrade_test::v1::bank;

constexpr std::size_t row_bytes = 100'000;

struct collections {
  using calls = synod::calls<upgrade_test::count_visit>;
  std::map<int, std::string> sorted;
  std::vector<std::string> listed;
  std::unordered_map<int, std::string> hashed;

  void apply(upgrade_test::count_visit const&) {}
};
enum class container : std::uint8_t { sorted, listed, hashed };

auto typed_sessions(container which, int rows) {
  collections state;
  for (int i = 0; i < rows; ++i) {
    std::string const row(row_bytes, static_cast<char>(i));
    if (which == container::sorted) state.sorted[i] = row;
    if (which == container::listed) state.listed.push_back(row);
    if (which == container::hashed) state.hashed[i] = row;
  }
  return synod::machine::sessions<any_machine>::make(
             {}, any_machine{synod::typed_machine{std::move(state)}})
      .value();
}

enum class shard_version : std::uint8_t { none, assumed, logged };

sharding::group_sessions shard_sessions(shard_version version, int rows) {
  using sharding::shard_versions;
  bank_with_part bank;
  for (int i = 0; i < rows; ++i) bank.held[std::string(row_bytes, static_cast<char>(i))] = i;
  auto state = sharding::shard_factory(std::move(bank))(0, 1);
  auto const known = synod::typed_machine<bank_with_part>::known_versions();
  if (version == shard_version::assumed)
    state->set_original(std::make_shared<decltype(known)>(known));
  if (version == shard_version::logged)
    state->apply({}, shard_versions::announcement(shard_versions::all_nodes, known, true), {});
  REQUIRE(state->user()->has_agreed() == (version != shard_version::none));
  REQUIRE(shard_versions::is_logged(*state->user()) == (version == shard_version::logged));
  return {{std::move(state), {}}, 16};
}

template <class Sessions>
void check_streaming(Sessions state) {
  auto const open = synod::machine::framed_command(synod::machine::session_open{synod::seconds(9)});
  std::vector<std::byte> response(64);
  state.apply({1}, synod::payload_reader{{open, 1}}.next(), response);
  REQUIRE(state.open_sessions() == 1);

  std::vector<std::byte> const expected = synod::snapshot_of(state);
  std::vector<std::byte> streamed;
  synod::runtime::saved_view<Sessions const&> view{state};
  synod::stream_snapshot(view, [&](std::span<std::byte const> chunk, std::uint64_t total) {
    CHECK(chunk.size() <= 65'536);
    CHECK(total == expected.size());
    streamed.insert(streamed.end(), chunk.begin(), chunk.end());
    return true;
  });
  CHECK((streamed == expected));
  CHECK(view.bytes.size() < row_bytes);
}

void check_loading(auto const& state, auto const& empty) {
  stored_snapshot stored{synod::snapshot_of(state)};
  CHECK((synod::snapshot_of(stored.load(empty).value()) == stored.bytes));
  CHECK(stored.released > stored.bytes.size() / 2);
}

TEST_CASE("saved_view: streams the snapshot of a typed machine") {
  check_streaming(
      typed_sessions(GENERATE(container::sorted, container::listed, container::hashed), 3));
}

TEST_CASE("saved_view: streams the snapshot of a shard, with an assumed or a logged version") {
  auto const version = GENERATE(shard_version::none, shard_version::assumed, shard_version::logged);
  for (int const rows : {0, 3}) check_streaming(shard_sessions(version, rows));
}

TEST_CASE("snapshot_buffer: shrinks while a typed machine is decoded") {
  auto const which = GENERATE(container::sorted, container::listed, container::hashed);
  check_loading(typed_sessions(which, 30), typed_sessions(which, 0));
}

TEST_CASE("snapshot_buffer: shrinks while a shard is decoded", "[loads_keep_their_bytes]") {
  check_loading(shard_sessions(shard_version::assumed, 30),
                shard_sessions(shard_version::assumed, 0));
}

TEST_CASE("snapshot_buffer: a bad tail behind released bytes is an error") {
  stored_snapshot stored{synod::snapshot_of(typed_sessions(container::hashed, 20))};
  stored.resize(GENERATE(false, true) ? stored.bytes.size() + 1 : stored.bytes.size() - 1);
  CHECK(!stored.load(typed_sessions(container::hashed, 0)));
  CHECK(stored.released > 0);
  CHECK(synod::detail::current_input == nullptr);
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
