// SPDX-License-Identifier: BSL-1.0
// Counters on a store, by compare-and-swap. The key holds the value in decimal, a space, and a
// random ID of the addition that wrote it. Its mod revision is the version.
#pragma once

#include <algorithm>
#include <atomic>
#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/coordination/detail/counter_backend.hpp"
#include "synod/coordination/detail/name_turns.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

inline std::string counter_key(std::string const& name) { return reserved_key(name, "counter"); }

/// An empty value counts as a missing key.
inline reply<counter_value> parse_counter(store_result const& found) {
  if (found.items.empty() || found.items.front().value.empty()) return counter_value{};
  key_value const& item = found.items.front();
  counter_value parsed{0, static_cast<std::uint64_t>(item.mod_revision)};
  char const* const end = item.value.data() + item.value.size();
  auto const number = std::from_chars(item.value.data(), end, parsed.value);
  if (number.ec != std::errc{} || (number.ptr != end && *number.ptr != ' '))
    return call_status::invalid_argument;
  return parsed;
}

class store_addition : public std::enable_shared_from_this<store_addition> {
 public:
  store_addition(store_steps const& limits, counter_calls::add call, std::uint64_t id,
                 completion<counter_change> then)
      : steps_(limits.or_else(then)),
        call_(std::move(call)),
        id_(id),
        random_(id),
        then_(std::move(then)) {}

  void read() {
    steps_.send(lookup(), [self = shared_from_this()](store_result const& found) {
      self->attempt(found, found.revision);
    });
  }

 private:
  store_calls::range lookup() const { return {{key_}}; }

  void attempt(store_result const& found, std::int64_t revision) {
    auto const old = parse_counter(found);
    if (!old) return then_(old.status());
    if (call_.expected_version.value_or(old->version) != old->version)
      return then_(call_status::conflict);
    change_.previous = old->value;
    if (SYNOD_ADD_OVERFLOW(old->value, call_.amount, &change_.value))
      return then_(call_status::overflow);
    found.items.empty() ? create() : replace(found.items.front(), revision);
  }
  /// A swap on a missing key could succeed a second time after an `erase`.
  void create() {
    steps_.send(
        store_calls::txn{
            {store_calls::is_missing(key_)}, {store_calls::put{key_}, lookup()}, {lookup()}},
        [self = shared_from_this()](store_result const& outcome) {
          self->attempt(outcome.results.back(), outcome.revision);
        });
  }
  std::string new_value() const {
    return std::to_string(change_.value) + " " + std::to_string(id_);
  }
  void replace(key_value const& seen, std::int64_t revision) {
    auto const self = shared_from_this();
    // After a restore, another value can have the same revision.
    store_calls::txn const request{
        {store_calls::is_unchanged(seen), store_calls::has_value(key_, seen.value)},
        {store_calls::put{key_, new_value()}},
        {lookup()}};
    sent_ = steps_.store->clock().now();
    steps_.send_or_resolve(
        request,
        [self](store_result const& outcome) {
          outcome.succeeded ? self->finish(outcome.revision) : self->retry(outcome);
        },
        [self, request, revision] { self->resolve(request, revision); });
  }
  /// At most one copy of the request succeeds. If this one fails, none will any more, and the first
  /// change after `revision` shows whether one did.
  void resolve(store_calls::txn const& request, std::int64_t revision) {
    steps_.doubtful().resend(request, [self = shared_from_this(),
                                       revision](store_result const& outcome) {
      if (outcome.succeeded) return self->finish(outcome.revision);
      self->steps_.doubtful().await_event({self->key_}, revision, [self](watch_event const* first) {
        if (first == nullptr) return self->then_(call_status::unknown);
        first->item.value == self->new_value() ? self->finish(first->item.mod_revision)
                                               : self->read();
      });
    });
  }
  /// A loser has the new value already, so it is one read ahead of the winner's next addition.
  /// Every second time it pauses for a random number of round trips, which thins out a crowd.
  void retry(store_result const& outcome) {
    if (++conflicts_ % 2 == 1) return attempt(outcome.results.front(), outcome.revision);
    duration const round_trip = std::min(steps_.store->clock().now() - sent_, milliseconds(50));
    steps_.after({random_.below(round_trip.ns * std::min(conflicts_, 16U) + 1)},
                 [self = shared_from_this()] { self->read(); });
  }
  void finish(std::int64_t revision) {
    change_.version = static_cast<std::uint64_t>(revision);
    then_(change_);
  }

  store_steps steps_;
  counter_calls::add call_;
  std::string key_ = counter_key(call_.name);
  std::uint64_t id_;
  splitmix64 random_;
  completion<counter_change> then_;
  counter_change change_;
  instant sent_;
  unsigned conflicts_ = 0;
};

/// Additions to one counter take turns, so that only different clients conflict.
class store_counters final : public counter_backend {
 public:
  /// Beyond `max_additions` unfinished ones, `add` is `overloaded`.
  store_counters(mvcc::backend_ptr store, std::size_t max_additions)
      : store_(std::move(store)), turns_(std::make_shared<name_turns>(max_additions)) {
    std::random_device entropy;
    last_id_ = std::uniform_int_distribution<std::uint64_t>{}(entropy);
  }

  scheduler& clock() const override { return store_->clock(); }
  void add(counter_calls::add const& call, call_options const& options,
           completion<counter_change> then) const override {
    store_steps const steps{store_, options, then};
    if (!steps.accepts(accept_name(call.name, max_name_bytes_))) return;
    auto const addition = std::make_shared<store_addition>(
        steps, call, ++last_id_,
        [turns = turns_, name = call.name, then](reply<counter_change> const& outcome) {
          turns->leave(name);
          then(outcome);
        });
    steps.after({}, [=, turns = turns_] {
      turns->enter(call.name, steps, [addition] { addition->read(); });
    });
  }
  void get(counter_calls::get const& call, call_options const& options,
           completion<counter_value> then) const override {
    store_steps const steps{store_, options, then};
    if (!steps.accepts(accept_name(call.name, max_name_bytes_))) return;
    steps.send(store_calls::range{{counter_key(call.name)}},
               [then](store_result const& found) { then(parse_counter(found)); });
  }
  /// Never repeated: a second copy could erase later additions.
  void erase(counter_calls::erase const& call, call_options const& options,
             completion<void> then) const override {
    store_steps const steps{store_, options, then};
    if (!steps.accepts(accept_name(call.name, max_name_bytes_))) return;
    steps.send_once(store_calls::erase{{counter_key(call.name)}}, steps.succeed(),
                    [then] { then(call_status::unknown); });
  }

 private:
  mvcc::backend_ptr store_;
  std::shared_ptr<name_turns> turns_;
  std::uint64_t max_name_bytes_ = counter_machine{}.max_name_bytes;
  mutable std::atomic<std::uint64_t> last_id_{0};
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
