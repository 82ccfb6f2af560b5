// SPDX-License-Identifier: BSL-1.0
// Simulated sharded nodes whose state machine holds values of any size.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "tests/runtime/shard/net_rig.hpp"

namespace net_test {

struct put_blob {
  std::string key;
  std::string value;
};
struct fill_blob {
  std::string key;
  std::uint32_t bytes = 0;
};
struct erase_blob {
  static constexpr bool allowed_when_full = true;
  std::string key;
};
struct blob_size {
  std::string key;
};
struct store_host_name {};
struct get_era {};

struct blobs {
  using calls = synod::calls<put_blob, erase_blob, blob_size, store_host_name, get_era, fill_blob>;
  /// Each `store_host_name` that any replica applies takes the next one, if there is one.
  static inline std::deque<std::string> host_names;

  std::map<std::string, std::string> held;
  std::uint64_t era_floors = 0;  ///< their sum

  void apply(put_blob const& p) { held[p.key] = p.value; }
  void apply(fill_blob const& f) { held[f.key].assign(f.bytes, 'x'); }
  void apply(erase_blob const& e) { held.erase(e.key); }
  void apply(store_host_name const&) {
    held["host"] = host_names.empty() ? "" : host_names.front();
    if (!host_names.empty()) host_names.pop_front();
  }
  std::uint64_t query(blob_size const& s) const {
    return held.contains(s.key) ? held.at(s.key).size() : 0;
  }
  std::uint64_t query(get_era const&) const { return era_floors; }
  void era_began(context const&, era const& begun) { era_floors += begun.floor; }
  void prepare(transaction, put_blob const&) {}
  void commit(transaction, put_blob const& p) { apply(p); }
  void abort(transaction, put_blob const&) {}
};

struct blob_rig : net_rig {
  struct caller final : sharded<blobs> {
    explicit caller(shard_calls& to) : sharded(to) {}
  };

  explicit blob_rig(std::uint32_t replicas = 3) : net_rig(replicas) {
    for (auto& [id, each] : hosts) each.make_state = shard_factory<blobs>();
  }
  blob_rig(blob_rig const&) = delete;
  blob_rig& operator=(blob_rig const&) = delete;
  ~blob_rig() { kill_all(); }

  /// A key of that shard.
  static std::string key(std::uint32_t shard, std::string name = "k") {
    while (shard_of(name, shards) != shard) name += '+';
    return name;
  }
  call_status put(std::string const& name, std::size_t bytes) const {
    return service.call(name, put_blob{name, std::string(bytes, 'x')}).status();
  }
  std::uint64_t size_of(std::string const& name) const {
    return service.call(name, blob_size{name}).value();
  }
  shard_admin const& admin() const { return service; }
  shard_node& node(std::size_t id) { return *hosts[id].process->node; }
  std::uint64_t metric(std::size_t id, std::string const& name) {
    std::string const text = node(id).prometheus_text();
    std::size_t const at = text.find("\nsynod_" + name + " ");
    REQUIRE(at != std::string::npos);
    return std::stoull(text.substr(text.find(' ', at)));
  }

  caller service{runner_of(client({.servers = "h:21,h:22,h:23"})).calls()};
};

}  // namespace net_test
