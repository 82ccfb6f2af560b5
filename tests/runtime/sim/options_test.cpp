// SPDX-License-Identifier: BSL-1.0
// Every option is drawn by the searches, or has a reason here. A new one stops this file from
// compiling until it is added to the list of its struct.
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <type_traits>

#include "tests/runtime/sim/node/options.hpp"
#include "tests/runtime/sim/shard/options.hpp"
#include "tests/support/catch.hpp"

#define SYNOD_NOTE_MEMBERS(record, of, ...)   \
  {                                           \
    auto const& [__VA_ARGS__] = of;           \
    (record).note(#__VA_ARGS__, __VA_ARGS__); \
  }

namespace {

using namespace synod;
using namespace synod::detail::node_sim;
using reasons = std::map<std::string, std::string>;

class drawn_values {
 public:
  void note(std::string const& names, auto const&... values) {
    std::istringstream list{names};
    auto const note_one = [&]<class T>(T const& value) {
      std::string name;
      std::getline(list >> std::ws, name, ',');
      std::set<std::string>& seen = values_[name];
      if constexpr (std::is_arithmetic_v<T> || std::is_enum_v<T>) {
        seen.insert(std::to_string(static_cast<std::uint64_t>(value)));
      } else if constexpr (std::is_convertible_v<T, duration>) {
        seen.insert(std::to_string(duration{value}.ns));
      } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
        seen.insert(value.empty() ? "" : value.front());
      }
    };
    (note_one(values), ...);
  }
  void check(reasons const& fixed) const {
    for (auto const& [name, seen] : values_) {
      INFO(name << " must either be drawn or have a reason");
      CHECK((seen.size() > 1) != fixed.contains(name));
    }
    for (auto const& each : fixed) {
      INFO(each.first << " is no option");
      CHECK(values_.contains(each.first));
    }
  }

 private:
  std::map<std::string, std::set<std::string>> values_;
};

constexpr char const* by_operator = "the simulated operator varies it";
constexpr char const* by_driver =
    "only the Asio driver uses it; ./dev soak or tests/runtime/service_tcp";
constexpr char const* by_router = "`call_router` rejects such calls before they reach the node";
constexpr char const* only_text = "no decision depends on its value";

reasons common_reasons() {
  return {{"id", by_operator},
          {"peers", by_operator},
          {"joins", by_operator},
          {"data", "the simulation opens the log on its own files"},
          {"clients", "each node has a client port"},
          {"call_timeout", "each call draws its own"},
          {"status", by_driver},
          {"tls", by_driver},
          {"trusts_network", by_driver},
          {"status_shows_names", by_driver},
          {"max_client_bytes", "responses are far below its minimum; tests/runtime/service_tcp"},
          {"peer_listen", by_driver},
          {"cluster", only_text},
          {"events", only_text}};
}

TEST_CASE("the node simulation draws every option of a plain service", "[sim]") {
  drawn_values service;
  drawn_values tuning;
  for (std::uint64_t run = 0; run < 200; ++run) {
    world sim{run, {}};
    node_options const drawn = draw_options(sim, draw_features<plain_features>(sim));
    SYNOD_NOTE_MEMBERS(service, drawn.service, id, peers, data, joins, replaces, clients, status,
                       tls, cluster, call_timeout, election_timeout, max_calls, snapshot_entries,
                       events, open_log, bootstrap, peer_listen, state_check_percent, quota_bytes,
                       disk_reserve_bytes, max_clients, max_sessions, max_keyed_bytes,
                       snapshot_bytes_per_second, read_lease, administrators, memory_bytes,
                       max_client_bytes, trusts_network, status_shows_names, holds_upgrades)
    SYNOD_NOTE_MEMBERS(tuning, drawn.tuning, limits, sessions, max_call_bytes, max_waiting_bytes,
                       heartbeat, answer_timeout, keep_entries, about, reports, more_metrics,
                       catch_up_bytes, broadcasts_commits, program, platform, synod_access)
    SYNOD_NOTE_MEMBERS(tuning, drawn.tuning.sessions, window, pool_size, waits_for_session, seed)
  }
  reasons fixed = common_reasons();
  fixed.insert({{"replaces", by_operator},
                {"holds_upgrades", by_operator},
                {"bootstrap", by_operator},
                {"open_log", "always the file log"},
                {"max_calls", by_router}});
  service.check(fixed);
  tuning.check({{"limits", "part of the initial state, which the operator varies"},
                {"sessions", "its members are listed"},
                {"synod_access", "set by tests/runtime/sim/node/access_scripts.hpp"},
                {"seed", "drawn for each start"},
                {"waits_for_session", "it gives up exactly-once execution, which is checked"},
                {"max_call_bytes", "all calls are small"},
                {"max_waiting_bytes", by_router},
                {"more_metrics", by_driver},
                {"platform", by_operator},
                {"about", only_text},
                {"reports", only_text},
                {"program", only_text}});
}

TEST_CASE("the shard simulation draws every option of a sharded service", "[sim]") {
  drawn_values service;
  for (std::uint64_t run = 0; run < 200; ++run) {
    world sim{run, {}};
    sharded_options const drawn =
        test::shard_sim::draw_options(sim, draw_features<test::shard_sim::shard_features>(sim), 5);
    SYNOD_NOTE_MEMBERS(service, drawn, id, peers, data, shards, replicas, joins, clients, status,
                       tls, cluster, call_timeout, election_timeout, max_calls, snapshot_entries,
                       events, bootstrap, peer_listen, max_clients, max_sessions, sleep_after,
                       max_moves, max_snapshot_transfers, max_log_bytes, snapshot_in_place_bytes,
                       abandon_after, transactions, awaits_restore, quota_bytes, disk_reserve_bytes,
                       state_check_percent, snapshot_bytes_per_second, administrators, memory_bytes,
                       max_client_bytes, trusts_network, status_shows_names, holds_upgrades)
    SYNOD_NOTE_MEMBERS(service, drawn.transactions, max_transactions, max_operations,
                       max_result_bytes, max_images, max_image_bytes, image_ttl)
  }
  constexpr char const* never_reached = "a fixed rejection, which tests/runtime/shard checks";
  reasons fixed = common_reasons();
  fixed.insert({{"transactions", "its members are listed"},
                {"awaits_restore", "set for the cluster that a backup is restored into"},
                {"max_calls", never_reached},
                {"max_clients", never_reached},
                {"max_operations", never_reached},
                {"max_result_bytes", never_reached},
                {"max_image_bytes", never_reached}});
  service.check(fixed);
}

}  // namespace
