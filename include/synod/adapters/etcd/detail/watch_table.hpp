// SPDX-License-Identifier: BSL-1.0
// Keeps each watch open between its queries: etcd delays a watch of past revisions by up to 100 ms.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "synod/adapters/etcd/detail/watch_feed.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// For the loop's thread.
class watch_table {
 public:
  explicit watch_table(watch_environment environment) : in_(environment) {}

  bool empty() const noexcept { return feeds_.empty(); }
  void query(api::watch const& request, call_options const& options,
             completion<api::watch_page> const& then) {
    bool const is_new = request.mode == api::watch_mode::start;
    if (request.from.revision < (is_new ? 0 : 1) || request.from.index != 0 ||
        !request.keys.contains(request.keys.key))
      return then(call_status::invalid_argument);
    // A paused watcher has no feed. It echoes `previous_after`, in which pages carry their era.
    if (request.previous_after != 0 && request.previous_after != in_.history.era())
      return then(api::watch_page{.next = request.from,
                                  .compact_revision = in_.history.compact_revision()});
    auto const at = find_or_add(request);
    if (at == feeds_.end()) {
      in_.errors.report("too many watches; raise max_watches");
      return then(call_status::overloaded);
    }
    at->feed.query(
        request.mode, options, [this, at, request, then](reply<api::watch_page> response) {
          auto const parked =
              idle_.emplace(key_of(request, response ? response->next : request.from), at);
          bool const may_pause = response && !at->feed.has_failed();
          then(std::move(response));  // a query that this sends runs before the timer below
          at->expiry.set(may_pause ? linger : duration{}, [this, parked] { discard(parked); });
        });
  }
  void on_new_link() {
    for (entry& each : feeds_) each.feed.on_new_link();
  }
  void on_restore() {
    for (entry& each : feeds_) each.feed.on_restore();
  }
  void close() {
    for (entry& each : feeds_) each.feed.fail(call_status::not_running);
    idle_.clear();
    feeds_.clear();
  }

 private:
  static constexpr duration linger = seconds(1);

  struct entry {
    entry(watch_environment const& in, api::watch const& request)
        : feed(in, request), expiry(in.loop) {}
    watch_feed feed;
    scoped_timer expiry;
  };
  using place = std::list<entry>::iterator;
  using key = std::tuple<std::int64_t, std::string, std::string, bool, bool, bool>;
  using idle_map = std::multimap<key, place>;

  static key key_of(api::watch const& request, coordination::store_position from) {
    return {from.revision,   request.keys.key, request.keys.end,
            request.prev_kv, request.no_put,   request.no_delete};
  }
  place find_or_add(api::watch const& request) {
    auto const parked = idle_.find(key_of(request, request.from));
    if (parked != idle_.end() && request.mode != api::watch_mode::start &&
        !parked->second->feed.has_failed()) {
      parked->second->expiry.cancel();
      return idle_.extract(parked).mapped();
    }
    if (feeds_.size() >= in_.options.max_watches) {
      if (idle_.empty()) return feeds_.end();
      discard(idle_.begin());
    }
    return feeds_.emplace(feeds_.end(), in_, request);
  }
  void discard(idle_map::iterator parked) {
    feeds_.erase(parked->second);
    idle_.erase(parked);
  }

  watch_environment in_;
  std::list<entry> feeds_;
  idle_map idle_;  // by the query that would continue them
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
