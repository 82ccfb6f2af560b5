// SPDX-License-Identifier: BSL-1.0
// Copies the states of all shards out of a service, or into it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <numeric>
#include <source_location>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/backup/backup_records.hpp"
#include "synod/runtime/shard/calls/gather.hpp"
#include "synod/runtime/shard/calls/shard_limits.hpp"
#include "synod/runtime/shard/calls/transaction_review.hpp"
#include "synod/runtime/shard/transactions/transaction_runner.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Every function blocks, and has the whole timeout. Call `connect` first.
class image_transfer {
 public:
  image_transfer(transaction_runner const& runner, call_options options, std::source_location by)
      : runner_(runner), options_(std::move(options)), by_(by) {}
  image_transfer(image_transfer const&) = delete;
  image_transfer& operator=(image_transfer const&) = delete;
  /// Drops the images, also after a cancellation. One that cannot be reached expires by itself.
  ~image_transfer() {
    options_.cancel.reset();
    drop_images();
  }

  /// Returns the number of shards.
  reply<std::uint32_t> connect() {
    return wait<std::uint32_t>([&](auto const& then) {
      image_ = runner_.calls().random_bits();
      shards_.resize(runner_.calls().shards());
      std::iota(shards_.begin(), shards_.end(), group_id{0});
      then(runner_.calls().shards());
    });
  }
  reply<node_view> view() const { return review().view(); }
  /// `shards` is sorted.
  void restrict_to(std::vector<group_id> shards) { shards_ = std::move(shards); }
  bool includes(group_id shard) const { return std::ranges::binary_search(shards_, shard); }
  /// The next `capture` treats the transactions as aborted that no included shard can decide.
  /// Returns their number.
  reply<std::size_t> pass_undecidable() {
    auto const all = review().prepared(shards_, false);
    if (!all) return all.status();
    passed_.clear();
    std::size_t count = 0;
    for (auto const& [id, parts] : *all) {
      auto const is_stuck = [this](auto const& each) {
        return each.second.needs_operator || !includes(each.second.decider);
      };
      if (std::ranges::none_of(parts, is_stuck)) continue;
      ++count;
      for (auto const& each : parts) passed_[each.first].push_back(passing(id));
    }
    return count;
  }
  /// `not_understood` unless all shards can begin an era.
  call_status check_eras() const { return shard_limits<>{runner_, options_, by_}.list().status(); }
  /// Whether the service rejects all calls until it is restored.
  bool awaits_restore() const {
    auto const all = shard_limits<>{runner_, options_, by_}.list();
    return all && std::ranges::any_of(*all, [](limit_info const& each) {
             return each.name == "shard.awaits_restore" && each.value != 0;
           });
  }
  /// Lets the running clients of the backup's cluster follow to this one.
  reply<void> note_restore(std::uint64_t ancestor, std::uint64_t era_floor) {
    return wait<void>([&](auto const& then) {
      runner_.calls().send(metadata_group, delivery::question,
                           to_bytes(restore_query, ancestor, era_floor), options_,
                           [then](call_status status, byte_view) { then(status); });
    });
  }
  /// Returns the shards that are `lost` or do not respond, and leaves them out from now on.
  reply<std::vector<group_id>> exclude_unavailable(std::vector<group_id> const& lost = {}) {
    auto const outcomes = on_each<std::uint8_t>([&](group_id shard, auto const& done) {
      runner_.calls().send(shard, delivery::question, request_bytes(await_locks{}), options_,
                           [done](call_status status, byte_view) {
                             done(reply<std::uint8_t>{static_cast<std::uint8_t>(status)});
                           });
    });
    if (!outcomes) return outcomes.status();
    std::vector<group_id> excluded;
    for (std::size_t place = 0; place < shards_.size(); ++place) {
      auto const status = std::ranges::binary_search(lost, shards_[place])
                              ? call_status::shard_unavailable
                              : static_cast<call_status>((*outcomes)[place]);
      if (status == call_status::done) continue;
      if (status != call_status::shard_unavailable && status != call_status::timed_out)
        return status;
      excluded.push_back(shards_[place]);
    }
    std::erase_if(shards_, [&](group_id shard) {
      return std::binary_search(excluded.begin(), excluded.end(), shard);
    });
    return excluded;
  }
  /// Takes a new image of each shard, all at one instant. `conflict`: try again.
  call_status capture() {
    drop_images();
    auto const held = wait<held_locks>([&](auto const& then) {
      image_ = runner_.calls().random_bits();
      runner_.lock(on_whole_shards(action::none), options_, then);
    });
    if (!held) return held.status();
    kept_ = kept_images::pinned;
    auto const pinned = on_each<std::uint8_t>([&](group_id shard, auto const& done) {
      runner_.calls().send(
          shard, delivery::question,
          request_bytes(pinned_image{image_step::pin, image_, held->id(), silent_seconds}),
          options_, [done](call_status status, byte_view response) {
            status = status == call_status::done ? detail::status_in(response) : status;
            done(status == call_status::done ? reply<std::uint8_t>{std::uint8_t{0}} : status);
          });
    });
    // The images belong to one instant only if no shard has lost its lock.
    auto const unlocked =
        wait<responses>([&](auto const& then) { held->commit({}, options_, then); });
    keep_alive_ = std::make_shared<std::vector<group_id>>(shards_);
    keep_alive(runner_.calls(), keep_alive_, image_);
    return pinned ? unlocked.status() : pinned.status();
  }
  /// `not_found`: the image is gone.
  reply<std::uint64_t> size_of(group_id shard) {
    return poll<std::uint64_t>(shard, pinned_image{image_step::measure, image_});
  }
  reply<byte_string> read(group_id shard, std::uint64_t offset) {
    return poll<byte_string>(shard, pinned_image{image_step::read, image_, {}, offset});
  }
  reply<void> write(image_chunk const& chunk) {
    return command(chunk.shard, write_image{image_, chunk.offset, chunk.bytes});
  }
  /// After the shard's last chunk.
  reply<void> stage(group_id shard) { return command(shard, stage_image{image_}); }
  reply<void> stage_empty(group_id shard) { return command(shard, stage_image{image_, true}); }
  /// Makes the written images the states of the shards, all in one transaction.
  /// That begins an era, unless `floor` is 0.
  call_status load(std::uint64_t floor) {
    std::vector<participant> work = on_whole_shards(action::load);
    for (participant& each : work) {
      if (floor != 0) each.call = to_bytes(era_load{.image = image_, .floor = floor});
    }
    auto const outcome =
        wait<responses>([&](auto const& then) { runner_.run(work, options_, then); });
    if (outcome) kept_ = kept_images::none;
    return outcome.status();
  }

 private:
  enum class kept_images : std::uint8_t { none, pinned, replicated };
  static constexpr std::uint64_t silent_seconds = 20;
  static constexpr duration poll_interval = milliseconds(2);

  transaction_review review() const { return transaction_review{runner_, options_, by_}; }
  std::vector<participant> on_whole_shards(action what) const {
    std::vector<participant> work;
    work.reserve(shards_.size());
    for (group_id const shard : shards_)
      work.push_back({shard, {{std::nullopt, what == action::load}}, what, to_bytes(image_)});
    for (participant& each : work) {
      if (auto const found = passed_.find(each.shard); found != passed_.end())
        each.locks.insert(each.locks.end(), found->second.begin(), found->second.end());
    }
    return work;
  }
  /// A node gets no other request while the shards of the others are read.
  static void keep_alive(shard_calls& calls, std::weak_ptr<std::vector<group_id>> const& shards,
                         std::uint64_t image) {
    calls.clock().start_timer(
        calls.clock().now() + seconds(2), [&calls, shards, image](bool is_due) {
          auto const all = is_due ? shards.lock() : nullptr;
          if (!all) return;
          for (group_id const shard : *all) {
            calls.send(shard, delivery::question,
                       request_bytes(pinned_image{image_step::measure, image}), {seconds(2)},
                       [](call_status, byte_view) {});
          }
          keep_alive(calls, shards, image);
        });
  }

  void drop_images() {
    keep_alive_.reset();
    kept_images const kept = std::exchange(kept_, kept_images::none);
    if (kept == kept_images::none) return;
    bool const is_pinned = kept == kept_images::pinned;
    byte_string const request = is_pinned ? request_bytes(pinned_image{image_step::release, image_})
                                          : request_bytes(drop_image{image_});
    (void)on_each<bool>([&](group_id shard, detail::completion<bool> const& done) {
      runner_.calls().send(shard, is_pinned ? delivery::question : delivery::exactly_once, request,
                           options_, [done](call_status, byte_view) { done(true); });
    });
  }
  reply<void> command(group_id shard, data_request const& request) {
    kept_ = kept_images::replicated;
    return wait<void>([&](auto const& then) {
      runner_.calls().send(
          shard, delivery::exactly_once, request_bytes(request), options_,
          [then](call_status status, byte_view response) {
            then(status == call_status::done ? detail::status_in(response) : status);
          });
    });
  }
  /// Repeats the query while the node is `busy` with it.
  template <class T>
  reply<T> poll(group_id shard, data_request const& request) {
    detail::scheduler& clock = runner_.calls().clock();
    instant const until =
        clock.now() + options_.timeout.value_or(runner_.calls().default_timeout());
    do {
      reply<T> response = wait<T>([&](auto const& then) {
        runner_.calls().send(shard, delivery::question, request_bytes(request), options_,
                             decode_one(then));
      });
      if (response.status() != call_status::busy) return response;
      (void)wait<bool>([&](detail::completion<bool> const& then) {
        clock.start_timer(clock.now() + poll_interval, [then](bool is_due) { then(is_due); });
      });
    } while (clock.now() < until);
    return call_status::timed_out;
  }
  /// Runs `start(shard, completion<T>)` for all shards at once.
  template <class T>
  reply<std::vector<T>> on_each(auto const& start) {
    return wait<std::vector<T>>([&](auto const& then) {
      gather<T>(
          shards_.size(),
          [&](std::size_t place, detail::completion<T> const& done) {
            start(shards_[place], done);
          },
          then);
    });
  }
  template <class T, class Step>
  reply<T> wait(Step const& step) {
    return wait_for_step<T>(runner_, options_, step, by_);
  }

  transaction_runner runner_;
  call_options options_;
  std::source_location by_;
  std::uint64_t image_ = 0;
  std::vector<group_id> shards_;
  std::map<group_id, std::vector<lock_request>> passed_;
  std::shared_ptr<std::vector<group_id>> keep_alive_;
  kept_images kept_ = kept_images::none;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
