// SPDX-License-Identifier: BSL-1.0
// A machine whose calls state their cost, and what the load tests need from a cluster of it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/machine/typed_machine.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/sim/detail/node_network.hpp"

namespace load_test {

using namespace synod;
using detail::node_sim::network;

inline constexpr duration lease_ttl = seconds(3);
inline duration cost_of_last_call;
inline std::size_t lapsed_leases = 0;

struct work {
  duration cost;
  std::string padding = {};
  std::uint8_t stored_copies = 0;
};
/// Another kind of command than `work`.
struct chore {
  duration cost;
};
struct look {
  duration cost;
  std::uint32_t response_bytes = 0;
};
struct renew {
  static constexpr bool is_renewal = true;
  std::uint32_t lease = 0;
};

struct busy_machine {
  using calls = synod::calls<work, look, renew, chore>;

  std::map<std::uint32_t, instant> deadlines;
  std::string stored;

  void apply(work const& call) {
    cost_of_last_call = call.cost;
    for (int i = 0; i < call.stored_copies; ++i) stored += call.padding;
  }
  void apply(chore const& call) { cost_of_last_call = call.cost; }
  std::string query(look const& call) const {
    cost_of_last_call = call.cost;
    return std::string(call.response_bytes, 'x');
  }
  void apply(context const& in, renew const& call) {
    instant const before = std::exchange(deadlines[call.lease], in.now + lease_ttl);
    if (before != instant{} && before <= in.now) ++lapsed_leases;
  }
};

struct request {
  delivery how = delivery::exactly_once;
  std::vector<std::byte> bytes;
  duration timeout;
  std::uint32_t shard = 0;
};

template <class Call>
request request_of(Call const& call, duration timeout = seconds(10), std::uint32_t shard = 0) {
  constexpr auto type = detail::type_of<busy_machine, Call>();
  request made{type.how(), std::vector<std::byte>(type.size(&call)), timeout, shard};
  type.write(&call, made.bytes);
  return made;
}

using completion = std::function<void(call_status)>;

struct caller {
  std::size_t host = 0;
  std::function<void(request const&, completion)> send;
  std::function<void()> stop = {};  ///< only of a remote one
};

struct settings {
  std::uint32_t shards = 1;
  std::uint64_t snapshot_entries = 100'000;
  std::uint64_t snapshot_bytes_per_second = 0;
  bool batches = false;
  bool saves_in_background = false;
  std::uint64_t quota_bytes = 0;
  std::uint64_t memory_bytes = 0;
  std::optional<std::uint64_t> max_client_bytes = {};
  std::optional<std::uint32_t> max_sessions = {};

  void set_limits(auto& options) const {
    options.quota_bytes = quota_bytes;
    options.memory_bytes = memory_bytes;
    if (max_client_bytes) options.max_client_bytes = *max_client_bytes;
    if (max_sessions) options.max_sessions = *max_sessions;
  }
};

/// Three nodes, on hosts 1 to 3.
class cluster {
 public:
  static constexpr duration latency = microseconds(200);

  virtual ~cluster() = default;
  virtual network& net() = 0;
  virtual std::size_t leader() = 0;
  /// The sum over all data groups.
  virtual std::uint64_t terms() = 0;
  virtual std::string metrics(std::size_t node) = 0;
  virtual log_index applied(std::size_t node) = 0;
  virtual std::optional<snapshot_info> snapshot(std::size_t node) = 0;
  virtual detail::node_sim::simulated_driver& driver(std::size_t node) = 0;
  virtual caller local(std::size_t node) = 0;
  virtual caller remote() = 0;

  detail::node_sim::background_conditions& background(std::size_t node) {
    return driver(node).background;
  }
  std::uint64_t metric(std::size_t node, std::string const& name) {
    std::string const text = metrics(node);
    return std::stoull(text.substr(text.find("\n" + name + " ") + name.size() + 2));
  }

  detail::node_sim::world const* clock = nullptr;
  std::string events;
  duration longest_turn;
  std::size_t only_slow_host = 0;  ///< 0: all hosts charge for calls

 protected:
  void charge(detail::node_sim::simulated_driver& process, std::size_t host) {
    process.step_cost = [this, &process, host] {
      duration const stated = std::exchange(cost_of_last_call, {});
      bool const is_slow = only_slow_host == 0 || only_slow_host == host;
      duration const cost{1000 + (is_slow ? stated.ns : 0)};
      if (clock != nullptr)
        longest_turn =
            std::max(longest_turn, duration{(process.busy_until() - clock->now()).ns + cost.ns});
      return cost;
    };
  }
  std::function<void(std::string_view)> recorder() {
    return [this](std::string_view event) { events.append(event).push_back('\n'); };
  }
};

}  // namespace load_test
