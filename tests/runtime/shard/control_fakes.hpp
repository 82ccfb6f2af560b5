// SPDX-License-Identifier: BSL-1.0
// Real control planes and the real metadata state, over groups that commit at once.
#pragma once

#include <map>
#include <set>
#include <string>

#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/map/control_plane.hpp"
#include "synod/shard/detail/shard_admin.hpp"
#include "tests/support/catch.hpp"

namespace control_test {
using namespace synod;
using namespace synod::runtime::sharding;

inline std::string entry_of(std::uint64_t id, unsigned zones = 0) {
  return std::to_string(id) + "=h:" + std::to_string(id) +
         (zones == 0 ? "" : "/zone=z" + std::to_string(id % zones));
}
inline shard_map map_of(unsigned nodes, unsigned shards, unsigned zones = 0,
                        unsigned replicas = 3) {
  std::string list = entry_of(1, zones);
  for (unsigned id = 2; id <= nodes; ++id) list.append(",").append(entry_of(id, zones));
  std::vector<map_node> listed;
  shard_map map;
  REQUIRE(!parse_nodes(list, listed));
  REQUIRE(!initial_map(listed, shards, replicas, map));
  return map;
}

struct fake_metadata final : synod::detail::scheduler, shard_calls {
  metadata_state state;
  instant time;
  bool is_down = false;

  instant now() const override { return time; }
  bool can_block() const override { return true; }
  void run_until(bool const& is_done) override {
    while (!is_done) run_timers(time = next_timer().value());
  }
  void pass(duration span) {
    bool is_done = false;
    after(span, [&] { is_done = true; });
    run_until(is_done);
  }
  bool is_idle() const { return !next_timer(); }
  void after(duration delay, std::function<void()> const& then) {
    start_timer(time + delay, [then](bool) { then(); });
  }

  scheduler& clock() override { return *this; }
  void post(call_options const&, std::function<void(call_status)> then) override {
    after({}, [then] { then(call_status::done); });
  }
  std::uint32_t shards() const override { return state.editor()->map().shards(); }
  duration default_timeout() const override { return seconds(2); }
  std::uint64_t random_bits() override { return mix64(time.ns); }
  void send(group_id, delivery how, byte_view request, call_options const& options,
            response_handler then) override {
    deliver(how, {request.begin(), request.end()}, time + options.timeout.value_or(seconds(2)),
            then);
  }
  void deliver(delivery how, std::vector<std::byte> const& request, instant deadline,
               response_handler const& then) {
    after(milliseconds(10), [=, this] {
      if (deadline < time) return then(call_status::timed_out, {});
      if (is_down) return deliver(how, request, deadline, then);
      if (how == delivery::question && request == metadata::query_bytes(metadata::read_health{}))
        return then(call_status::done, to_bytes(true, cluster_health{}));
      std::byte out[4096];
      std::size_t const size =
          how == delivery::question ? state.query(request, out) : state.apply({}, request, out);
      if (size == no_answer_yet) return deliver(how, request, deadline, then);
      if (how != delivery::question) on_applied();
      then(call_status::done, {out, size});
    });
  }
  std::function<void()> on_applied;
};

struct fake_cluster {
  struct group {
    membership members;
    node_id leader;
    instant copied_at;
  };
  struct admin_client : shard_admin {
    explicit admin_client(shard_calls& to) : shard_admin(to) {}
  };

  struct node final : local_groups {
    fake_cluster& world;
    node_id id;
    shard_map map;
    bool gets_maps = true;
    std::map<group_id, node_id> held;
    std::set<std::pair<group_id, node_id>> tombstones;
    /// The groups that this node wrongly believes it still leads.
    std::map<group_id, membership> deposed;
    std::optional<control_plane> plane;

    node(fake_cluster& in, node_id self) : world(in), id(self), map(in.published) {}

    std::vector<group_id> groups() const override {
      std::vector<group_id> all;
      all.reserve(held.size());
      for (auto const& each : held) all.push_back(each.first);
      return all;
    }
    node_id replica_of(group_id g) const override {
      return held.contains(g) ? held.at(g) : node_id{};
    }
    bool leads(group_id g) const override {
      return world.groups[g].leader == id || deposed.contains(g);
    }
    group_state const& state(group_id) const override { return world.calls.state; }
    std::optional<membership> committed_members(group_id g) const override {
      return deposed.contains(g) ? deposed.at(g) : world.groups[g].members;
    }
    bool has_caught_up(group_id g, node_id replica) const override {
      auto const* const member = world.groups[g].members.find(replica);
      return member != nullptr && world.is_up(replica) &&
             !world.lagging.contains(node_of(replica)) &&
             (member->votes() || world.groups[g].copied_at <= world.calls.time);
    }
    std::optional<refusal> change_members(group_id g,
                                          std::span<membership_change const> changes) override {
      if (deposed.contains(g)) return refusal::no_quorum;
      group& changed = world.groups[g];
      for (auto const& [replica, role] : changes) {
        CHECK(node_of(replica) != id);
        if (role == role_change::voter) CHECK(has_caught_up(g, replica));
        if (role != role_change::learner) continue;
        node& target = world.nodes.at(node_of(replica));
        CHECK_FALSE(target.tombstones.contains({g, replica}));
        target.held[g] = replica;
        changed.copied_at = world.calls.time + world.copy_time;
      }
      changed.members = *changed.members.toward(changes);
      while (auto const following = changed.members.following()) changed.members = *following;
      world.notify(g);
      return std::nullopt;
    }
    void transfer_leadership(group_id g, node_id replica) override {
      ++world.transfers;
      if (world.transfers_fail || !world.groups[g].members.find(replica)->votes()) return;
      if (!world.without_quorum.contains(node_of(replica))) return world.elect(g, replica);
      world.elect(g, {});
      world.calls.after(seconds(10), [this, g] { world.elect(g, id); });
    }
    void remove(group_id g) override {
      CHECK(world.groups[g].members.find(held[g]) == nullptr);
      tombstones.insert({g, held[g]});
      held.erase(g);
    }
  };

  static constexpr std::uint32_t max_moves = 3;
  fake_metadata calls;
  admin_client admin{calls};
  shard_map published;
  std::map<group_id, group> groups;
  std::map<node_id, node> nodes;
  duration copy_time = milliseconds(100);
  std::size_t transfers = 0, most_moves = 0;
  bool transfers_fail = false;
  std::set<node_id> without_quorum;  ///< a transfer to one ends the term, and elects the old leader

  explicit fake_cluster(shard_map const& initial) : published(initial) {
    calls.on_applied = [this] { notify(metadata_group); };
    initial.for_each_group([&](group_id g) {
      groups[g] = {*membership::make(initial.row(g)), initial.row(g)[0], {}};
      for (node_id const id : initial.row(g)) at(id).held[g] = id;
    });
    for (map_node const& each : initial.nodes) start(each.id);
  }

  std::set<node_id> lagging;
  std::set<node_id> half_connected;

  node& at(node_id id) { return nodes.try_emplace(id, *this, id).first->second; }
  bool is_up(node_id id) { return at(node_of(id)).plane.has_value(); }
  void start(node_id id) {
    node& started = at(id);
    control_environment around{id,
                               started,
                               calls,
                               [&started] { return &started.map; },
                               [this](shard_map const& map) { publish(map); },
                               [this](node_id peer) { return is_up(peer); },
                               [](std::string const&) {}};
    around.reach = [this](node_id peer) { return half_connected.contains(peer) ? 1U : 2U; };
    started.plane.emplace(std::move(around), max_moves);
    publish(published);
    for (auto& each : nodes) {
      if (each.second.plane) each.second.plane->on_peer_up(id);
    }
  }
  void kill(node_id id) {
    at(id).plane.reset();
    for (auto& [g, each] : groups) {
      for (node_id const voter : each.members.voters()) {
        if (each.leader == id && is_up(voter)) elect(g, voter);
      }
    }
  }
  void elect(group_id g, node_id replica) {
    groups[g].leader = node_of(replica);
    notify(g);
  }
  void notify(group_id g) {
    calls.after({}, [this, g] {
      for (auto& each : nodes) {
        if (each.second.plane && each.second.held.contains(g)) each.second.plane->on_change(g);
      }
    });
  }
  void publish(shard_map const& map) {
    published = *decode_map(encode_map(map));
    most_moves = std::max(most_moves, map.moves.size());
    map.for_each_group([&](group_id g) {
      std::set<std::string> zones;
      for (node_id const replica : map.row(g)) zones.insert(map.find(node_of(replica))->zone);
      if (!zones.contains("") && zones.size() != map.replicas) FAIL("two replicas in one zone");
    });
    for (auto& [id, each] : nodes) {
      if (!each.plane || !each.gets_maps) continue;
      each.map = published;
      each.plane->on_map();
    }
  }

  /// Waits until balanced, then compares the ring, the map, the groups and the disks.
  void settle() {
    for (auto& each : nodes) each.second.gets_maps = true;
    publish(published);
    REQUIRE(admin.wait_until_balanced({.timeout = seconds(60)}).done());
    calls.pass(minutes(2));
    CHECK(calls.is_idle());
    auto const ring = *ring_placement(published.nodes, published.shards(), published.replicas);
    for (auto const& [g, each] : groups) {
      auto const placed = published.nodes_of(g);
      CHECK(std::is_permutation(placed.begin(), placed.end(), &ring[published.row_offset(g)]));
      CHECK((each.members == *membership::make(published.row(g))));
      CHECK(each.leader == placed[0]);
    }
    for (auto const& [id, each] : nodes) {
      if (each.plane) CHECK((each.groups() == published.groups_on(id)));
    }
  }
};

}  // namespace control_test
