// SPDX-License-Identifier: BSL-1.0
// What operators do with locks, queues and the registry (docs/synodctl.md).
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/service/detail/channel.hpp"
#include "synod/service/pages.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Every operation blocks, and a view fetches its pages as it is read. Thread-safe. `Machine` needs
/// only the parts whose operations are used. It must not outlive its service or client.
template <class Machine>
class admin {
 public:
  /// `options` apply to each call that an operation makes.
  explicit admin(replicated<Machine> const& cluster, call_options options = {})
      : cluster_(cluster), options_(std::move(options)) {}
  /// @cond
  template <synod::detail::temporary_client Client>
  explicit admin(Client&&, call_options = {}) SYNOD_NAME_THE_CLIENT;
  /// @endcond

  /// The holders and waiters of the locks and elections whose names begin with `prefix`.
  paged_view<claim_info> claims(std::string prefix = {}) const {
    return synod::detail::pages_on(cluster_, lock_calls::list_claims{std::move(prefix)}, options_);
  }
  /// See `lock_calls::force_release`. Yields how long the lock stays unavailable.
  reply<duration> force_release(fencing_token token, bool hands_over_now = false) const {
    return call(lock_calls::force_release{std::move(token), hands_over_now});
  }

  /// The stored messages from an offset on, or those that a group has yet to finish.
  paged_view<message> peek(std::string topic, std::string group = {},
                           std::uint64_t from = 0) const {
    return synod::detail::pages_on(
        cluster_, queue_calls::peek{std::move(topic), std::move(group), from}, options_);
  }
  /// A group's dead letters from an offset on, each with the time and the cause of its failure.
  paged_view<dead_letter_info> dead_letters(std::string topic, std::string group,
                                            std::uint64_t from = 0) const {
    return synod::detail::pages_on(
        cluster_, queue_calls::describe_dead_letters{std::move(topic), std::move(group), from},
        options_);
  }
  /// By group, the age of its oldest unfinished message.
  reply<std::map<std::string, duration>> lag(std::string topic) const {
    return call(queue_calls::measure_lag{std::move(topic)});
  }
  /// Drops the messages that are not in flight, for one group or for all. Yields their number.
  /// After a failure, some may be gone.
  reply<std::uint64_t> purge(std::string topic, std::string group = {}) const {
    queue_calls::purge_result all{0, queue_calls::purge{std::move(topic), std::move(group)}};
    while (all.rest) {
      auto const step = call(*all.rest);
      if (!step) return step.status();
      all = {all.dropped + step->dropped, step->rest};
    }
    return all.dropped;
  }
  /// Returns each of a group's dead letters to it, once. Yields their number.
  reply<std::uint64_t> redrive_all(std::string const& topic, std::string const& group) const {
    return resolve_all({topic, group});
  }
  /// Deletes a group's dead letters. Yields their number.
  reply<std::uint64_t> discard_all(std::string const& topic, std::string const& group) const {
    return resolve_all({topic, group, {}, true});
  }

  /// The names in the registry that have instances.
  paged_view<std::string> services() const {
    return synod::detail::pages_on(cluster_, registry_calls::list_services{}, options_);
  }

 private:
  reply<std::uint64_t> resolve_all(queue_calls::resolve_dead_letters step) const {
    std::uint64_t count = 0;
    for (std::uint64_t after = 0;;) {
      auto const letters = call(queue_calls::list_dead_letters{step.topic, step.group, after});
      if (!letters) return letters.status();
      if (letters->empty()) return count;
      step.offsets.clear();
      for (message const& one : *letters) step.offsets.push_back(one.offset);
      auto const done = call(step);
      if (done.status() == call_status::not_found) continue;  // one was dropped meanwhile
      if (!done) return done.status();
      count += letters->size();
      after = letters->back().offset;
    }
  }
  template <class Call>
  reply<answer_of<Machine, Call>> call(Call request) const {
    return cluster_.run(std::move(request), options_, use_blocking{});
  }

  synod::detail::channel<Machine> cluster_;
  call_options options_;
};

}  // namespace synod::inline SYNOD_ABI::coordination
