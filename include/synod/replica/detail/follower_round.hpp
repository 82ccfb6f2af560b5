// SPDX-License-Identifier: BSL-1.0
// The follower's side of follower reads: one request for the leader's read index at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/pending_queries.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A round ends when the follower has applied the read index. If that takes too long, its queries
/// are forwarded to the leader, as are all later ones until the follower has reached that index.
class follower_round {
 public:
  follower_round(life of, replica_options const& o) noexcept
      : timeout_(o.answer_timeout), number_(of.value << 40) {}

  bool is_lagging(log_index applied) const noexcept { return applied < missed_; }
  std::optional<instant> next_deadline() const noexcept { return deadline_; }

  /// Returns the request for `leader`.
  forwarded_request begin(ticket round, node_id leader, bool wants_prompt_notices,
                          instant now) noexcept {
    round_ = round;
    asked_ = leader;
    index_.reset();
    deadline_ = now + timeout_;
    forwarded_request request;
    request.type = forwarded_type::read_index;
    request.number = ++number_;
    request.entries = wants_prompt_notices ? 1 : 0;
    return request;
  }
  /// Whether this is the reply that the round waits for.
  bool awaits(node_id from, std::uint64_t number) const noexcept {
    return deadline_ && !index_ && from == asked_ && number == number_;
  }
  void confirmed(log_index index, instant now) noexcept {
    index_ = index;
    deadline_ = now + duration{timeout_.ns / 100};
  }
  bool is_confirmed() const noexcept { return deadline_ && index_; }

  /// Ends the round if it can. `leader` is the reachable leader, unless that is this node.
  void serve(pending_queries& queries, log_index applied, std::optional<node_id> leader) {
    if (!deadline_) return;
    if (index_ && *index_ <= applied) {
      deadline_.reset();
      queries.ready(round_, *index_);
    } else if (leader != asked_) {
      fail(queries, leader);
    }
  }
  void expire(pending_queries& queries, instant now) noexcept {
    if (!deadline_ || now < *deadline_) return;
    fail(queries, index_ ? std::optional{asked_} : std::nullopt);
  }
  /// The round's queries are forwarded to `leader`, or refused if there is none.
  void fail(pending_queries& queries, std::optional<node_id> leader) noexcept {
    deadline_.reset();
    if (index_) missed_ = *index_;
    queries.failed(round_, refusal::not_leader, leader);
  }

 private:
  duration timeout_;
  std::uint64_t number_;  // includes the node's life, so that a restart reuses none
  ticket round_;
  node_id asked_;
  std::optional<log_index> index_;
  std::optional<instant> deadline_;  // set during a round
  log_index missed_;
};

}  // namespace synod::inline SYNOD_ABI::detail
