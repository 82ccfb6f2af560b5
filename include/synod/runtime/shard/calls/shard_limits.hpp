// SPDX-License-Identifier: BSL-1.0
// Reads and changes the limits of all groups.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <source_location>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/calls/gather.hpp"
#include "synod/service/detail/limits.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Every function blocks. `Limit` is `limit_info`; a template, so that only its users compile it.
template <class Limit = limit_info>
class shard_limits {
  using limits = std::vector<Limit>;

 public:
  shard_limits(transaction_runner runner, call_options options, std::source_location by)
      : runner_(std::move(runner)), options_(std::move(options)), by_(by) {}

  /// The lowest value of each limit, and the range that all shards accept.
  reply<limits> list() const {
    auto const groups = read(false);
    if (!groups) return groups.status();
    limits all = groups->front();
    for (Limit& merged : all) {
      for (limits const& group : *groups) {
        Limit const* const one = find(group, merged.name);
        if (one == nullptr) return call_status::not_understood;
        merged.value = std::min(merged.value, one->value);
        merged.minimum = std::max(merged.minimum, one->minimum);
        merged.maximum = std::min(merged.maximum, one->maximum);
      }
    }
    return all;
  }

  reply<void> set(std::string_view name, std::uint64_t value) const {
    auto const groups = read(name.starts_with("sessions."));
    if (!groups) return groups.status();
    for (limits const& group : *groups) {
      call_status const valid = detail::check_limit(group, name, value);
      if (valid != call_status::done) return valid;
    }
    return write(groups->size(),
                 to_bytes(machine::session_verb::set_limit, std::as_bytes(std::span{name}), value));
  }

 private:
  /// A new group logs its protocol shortly after its first election.
  static constexpr duration upgrade_wait = seconds(3);

  static Limit const* find(limits const& all, std::string_view name) {
    auto const found =
        std::find_if(all.begin(), all.end(), [&](Limit const& one) { return one.name == name; });
    return found != all.end() ? &*found : nullptr;
  }
  static reply<limits> limits_in(call_status status, byte_view bytes) {
    if (status != call_status::done) return as_not_done(status);
    return detail::read_limit_list<Limit>(bytes);
  }
  static call_status outcome_in(call_status status, byte_view bytes) {
    return status == call_status::done ? detail::read_limit_change(bytes) : status;
  }

  /// The metadata group follows the shards.
  group_id group_at(std::size_t place) const {
    return place < runner_.calls().shards() ? static_cast<group_id>(place) : metadata_group;
  }

  reply<std::vector<limits>> read(bool with_metadata) const {
    auto const step = [&](detail::completion<std::vector<limits>> const& then) {
      shard_calls& to = runner_.calls();
      instant const until =
          to.clock().now() +
          std::min<duration>(upgrade_wait, options_.timeout.value_or(to.default_timeout()));
      gather<limits>(
          to.shards() + (with_metadata ? 1U : 0U),
          [&](std::size_t place, detail::completion<limits> const& done) {
            read_group(group_at(place), until, done);
          },
          then);
    };
    return wait_for_step<std::vector<limits>>(runner_, options_, step, by_);
  }
  void read_group(group_id group, instant until, detail::completion<limits> const& then) const {
    auto const retry = [self = *this, group, until, then](bool is_due) {
      is_due ? self.read_group(group, until, then) : then(call_status::not_running);
    };
    runner_.calls().send(
        group, delivery::question, limits_query, options_,
        [clock = &runner_.calls().clock(), until, then, retry](call_status status,
                                                               byte_view response) {
          reply<limits> found = limits_in(status, response);
          if (found.status() != call_status::not_understood || clock->now() >= until)
            return then(std::move(found));
          clock->start_timer(clock->now() + milliseconds(100), retry);
        });
  }

  call_status write(std::size_t groups, byte_string const& entry) const {
    auto const send = [&](std::size_t place, detail::completion<std::uint8_t> const& done) {
      runner_.calls().send(group_at(place), delivery::entry_at_most_once, entry, options_,
                           [done](call_status status, byte_view response) {
                             done(static_cast<std::uint8_t>(outcome_in(status, response)));
                           });
    };
    auto const outcomes = wait_for_step<std::vector<std::uint8_t>>(
        runner_, options_, [&](auto const& then) { gather<std::uint8_t>(groups, send, then); },
        by_);
    if (!outcomes) return outcomes.status();
    bool const is_uniform = std::equal(outcomes->begin() + 1, outcomes->end(), outcomes->begin());
    return is_uniform ? static_cast<call_status>(outcomes->front()) : call_status::unknown;
  }

  transaction_runner runner_;
  call_options options_;
  std::source_location by_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
