// SPDX-License-Identifier: BSL-1.0
// The requests of remote callers that a node has yet to answer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/service/detail/load_metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Whether this outcome covers all remaining entries of a proposal.
constexpr bool ends_request(outcome what) noexcept {
  return what == outcome::refused || what == outcome::unknown;
}

struct guarded_proposal;  // client_guard.hpp

struct remote_request {
  std::uint64_t from = 0;
  std::uint64_t number = 0;     ///< chosen by the caller
  std::uint32_t remaining = 0;  ///< responses
  bool is_query = false;
  std::uint32_t group = 0;
  std::uint32_t node = 0;  ///< that serves it
  flow_id flow = {};
  std::uint32_t calls = remaining;
  instant since = {};
  std::shared_ptr<guarded_proposal const> guarded = {};  ///< see `client_guard::on_answer`
};

class request_table {
 public:
  explicit request_table(node_driver const& clock) noexcept : clock_(&clock) {}

  /// Of the calls that got a response.
  duration_histogram const& latency() const noexcept { return latency_; }
  std::size_t size() const noexcept { return requests_.size(); }
  std::map<ticket, remote_request> const& all() const noexcept { return requests_; }

  void add(ticket id, remote_request const& request) {
    requests_.emplace_hint(requests_.end(), id, request)->second.since = clock_->now();
    if (request.is_query) queries_.insert(key_of(id, request));
  }
  void keep(ticket id, std::shared_ptr<guarded_proposal const> const& guarded) {
    if (auto const found = requests_.find(id); found != requests_.end())
      found->second.guarded = guarded;
  }
  /// Returns the request that this answers, if any, and forgets it after its last answer.
  std::optional<remote_request> on_answer(ticket id, outcome what) {
    auto const found = requests_.find(id);
    if (found == requests_.end()) return std::nullopt;
    remote_request request = found->second;
    if (!ends_request(what) && --found->second.remaining != 0) return request;
    std::uint32_t const served = request.calls - found->second.remaining;
    if (served != 0 && what != outcome::pending)
      latency_.add(clock_->now() - request.since, served);
    erase(found);
    return request;
  }
  void erase(ticket id) {
    if (auto const found = requests_.find(id); found != requests_.end()) erase(found);
  }
  void clear() noexcept {
    requests_.clear();
    queries_.clear();
  }

  /// The caller's queries with this number.
  std::vector<ticket> queries(std::uint64_t from, std::uint32_t group, std::uint64_t number) const {
    return between({from, group, number, {}}, {from, group, number, {UINT64_MAX}});
  }
  std::vector<ticket> queries(std::uint64_t from) const {
    return between({from, 0, 0, {}}, {from, UINT32_MAX, UINT64_MAX, {UINT64_MAX}});
  }

 private:
  using query_key = std::tuple<std::uint64_t, std::uint32_t, std::uint64_t, ticket>;

  static query_key key_of(ticket id, remote_request const& request) noexcept {
    return {request.from, request.group, request.number, id};
  }
  void erase(std::map<ticket, remote_request>::iterator at) {
    if (at->second.is_query) queries_.erase(key_of(at->first, at->second));
    requests_.erase(at);
  }
  std::vector<ticket> between(query_key const& first, query_key const& last) const {
    std::vector<ticket> found;
    for (auto at = queries_.lower_bound(first); at != queries_.end() && *at <= last; ++at)
      found.push_back(std::get<ticket>(*at));
    return found;
  }

  node_driver const* clock_;
  duration_histogram latency_;
  std::map<ticket, remote_request> requests_;
  std::set<query_key> queries_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
