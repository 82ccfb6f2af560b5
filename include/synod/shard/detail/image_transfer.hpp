// SPDX-License-Identifier: BSL-1.0
// Copies the states of all shards out of a service, or into it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <source_location>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/backup_records.hpp"
#include "synod/shard/detail/gather.hpp"
#include "synod/shard/detail/shard_limits.hpp"
#include "synod/shard/detail/transaction_runner.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// Every function blocks, and has the whole timeout. Call `connect` first.
class image_transfer {
 public:
  image_transfer(transaction_runner const& runner, call_options options, std::source_location by)
      : runner_(runner), options_(std::move(options)), by_(by) {}
  image_transfer(image_transfer const&) = delete;
  image_transfer& operator=(image_transfer const&) = delete;
  /// Drops the images, also after a cancellation. One that cannot be reached expires by itself.
  ~image_transfer() {
    if (!has_images_) return;
    options_.cancel.reset();
    (void)wait<std::vector<bool>>([&](auto const& then) {
      auto const drop = [&](std::size_t shard, completion<bool> const& done) {
        runner_.calls().send(static_cast<group_id>(shard), delivery::exactly_once,
                             request_bytes(drop_image{image_}), options_,
                             [done](call_status, byte_view) { done(true); });
      };
      gather<bool>(runner_.calls().shards(), drop, then);
    });
  }

  /// Returns the number of shards.
  reply<std::uint32_t> connect() {
    return wait<std::uint32_t>([&](auto const& then) {
      image_ = runner_.calls().random_bits();
      then(runner_.calls().shards());
    });
  }
  /// `not_understood` unless all shards can begin an era.
  call_status check_eras() const { return shard_limits<>{runner_, options_, by_}.list().status(); }
  /// Takes an image of each shard, all in one transaction. Returns their sizes.
  reply<std::vector<std::uint64_t>> capture() {
    has_images_ = true;
    return wait<std::vector<std::uint64_t>>([&](auto const& then) {
      run_everywhere(runner_, whole_shard(action::capture), options_, decode_each(then));
    });
  }
  reply<byte_string> read(group_id shard, std::uint64_t offset) {
    return wait<byte_string>([&](auto const& then) {
      runner_.calls().send(shard, delivery::question,
                           request_bytes(read_image{image_, offset, backup_chunk_bytes}), options_,
                           decode_one(then));
    });
  }
  reply<void> write(image_chunk const& chunk) {
    has_images_ = true;
    return wait<void>([&](auto const& then) {
      runner_.calls().send(chunk.shard, delivery::exactly_once,
                           request_bytes(write_image{image_, chunk.offset, chunk.bytes}), options_,
                           [then](call_status status, byte_view response) {
                             then(status == call_status::done ? status_in(response) : status);
                           });
    });
  }
  /// Makes the written images the states of the shards, all in one transaction.
  /// That begins an era, unless `floor` is 0.
  call_status load(std::uint64_t floor) {
    participant each = whole_shard(action::load);
    if (floor != 0) each.call = to_bytes(era_load{.image = image_, .floor = floor});
    auto const outcome =
        wait<responses>([&](auto const& then) { run_everywhere(runner_, each, options_, then); });
    has_images_ = !outcome;
    return outcome.status();
  }

 private:
  participant whole_shard(action what) const {
    return {0, {{std::nullopt, what == action::load}}, what, to_bytes(image_)};
  }
  template <class T, class Step>
  reply<T> wait(Step const& step) {
    return wait_for_step<T>(runner_, options_, step, by_);
  }

  transaction_runner runner_;
  call_options options_;
  std::source_location by_;
  std::uint64_t image_ = 0;
  bool has_images_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
