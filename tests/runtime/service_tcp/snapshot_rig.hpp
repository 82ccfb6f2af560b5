// SPDX-License-Identifier: BSL-1.0
// A single-node group that saves a typed machine the way a service does, one turn at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "synod/machine/cow_map.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/raft.hpp"
#include "synod/replica.hpp"
#include "synod/runtime/asio/snapshot_saver.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/large_snapshots.hpp"

namespace synod::test {

struct add_entries {
  std::uint64_t count = 0;
};
/// One short command makes it as large as one likes.
template <class Map, bool ByCopy = false>
struct growing_table {
  using calls = synod::calls<add_entries>;
  static constexpr bool snapshot_by_copy = ByCopy;
  Map entries;

  void apply(add_entries const& more) {
    for (std::uint64_t i = 0; i < more.count; ++i)
      entries.insert(entries.end(), {entries.size(), i});
  }
};
using frozen_table = growing_table<cow_map<std::uint64_t, std::uint64_t>, true>;

struct snapshot_rig {
  struct nowhere {
    void send(node_id, raft::message const&, payload) noexcept {}
    void on_answer(ticket, answer const&) noexcept {}
  };
  struct config : raft::with<option::storage<memory_log>> {};
  using erased = runtime::any_machine;
  using node_type = replica<raft::core<config>, nowhere, erased, nowhere>;

  boost::asio::io_context loop;
  memory_log log;
  nowhere clients;
  std::optional<node_type> node;
  runtime::large_snapshots<erased, runtime::thread_background> large;

  /// A snapshot is due after one command.
  template <class Table>
  explicit snapshot_rig(Table const& empty) : large(loop, erased{typed_machine{empty}}) {
    membership who;
    who.add_voter({1});
    log.bootstrap(who).value();
    replica_options chosen;
    chosen.snapshot_bytes = 1;
    chosen.snapshot_in_place_bytes = 128 << 10;
    node.emplace(
        node_type::start({.self = {1}}, log, {}, erased{typed_machine{empty}}, clients, {}, chosen)
            .value());
    complete_writes();
  }
  void complete_writes() {
    for (int i = 0; i < 4; ++i) node->poll({});
  }
  void grow(std::uint64_t count) {
    std::array<std::byte, 32> call{};
    auto const size =
        typed_machine<frozen_table>::encode_whole_call(add_entries{count}, call).value();
    std::array<std::byte, 64> entry{};
    auto const framed = encode(std::span<std::byte const>{call.data(), size}, entry).value();
    node->propose(payload{{entry.data(), framed}, 1}, {});
    complete_writes();
  }
  void turn() {
    large.serve(*node, *this, [this](result<erased>&& made, snapshot_info const& whole) {
      return node->install_machine(std::move(made), whole, {});
    });
    loop.restart();
    loop.run_one_for(std::chrono::milliseconds(1));
    node->poll({});
  }

  // The log, as `large_snapshots` uses it.
  static std::size_t unwritten_snapshot_parts() { return 0; }
  std::optional<std::span<std::byte const>> read_snapshot(snapshot_chunk const& chunk) const {
    return log.read_snapshot(chunk);
  }
};

}  // namespace synod::test
