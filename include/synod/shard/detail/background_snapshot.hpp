// SPDX-License-Identifier: BSL-1.0
// Saves or restores one large group at a time without stalling the node's thread.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/frozen_states.hpp"
#include "synod/shard/detail/hosted_group.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// Encoding and decoding run in the background. The bytes move to or from the log a chunk a turn.
class background_snapshot {
 public:
  /// `on_ready` is called when `step` has work again. `workers` outlives this object.
  background_snapshot(background_workers const& workers, std::function<void()> on_ready)
      : workers_(workers), on_ready_(std::move(on_ready)) {}
  background_snapshot(background_snapshot const&) = delete;
  background_snapshot& operator=(background_snapshot const&) = delete;
  ~background_snapshot() { cancel(); }

  /// Null if idle.
  hosted_group* group() const noexcept { return job_ ? job_->group : nullptr; }
  bool can_step() const noexcept { return job_ && !job_->is_in_background; }
  void cancel() noexcept {
    if (job_) std::exchange(job_, nullptr)->group = nullptr;
    source_.reset();
  }
  /// Whether `save` would stall the node's thread less than saving in place.
  bool suits(hosted_group const& source) const noexcept {
    if (source.replica().saves_in_place()) return false;
    group_state const& state = source.state();
    return state.can_freeze() || (workers_.fork && !state.saves_within(fork_bytes));
  }

  void save(hosted_group& source) {
    if (!source.replica().begin_snapshot()) return;
    begin(source);
    job_->is_in_background = true;
    source_.emplace(workers_, std::vector{&source.replica().machine()},
                    source.state().can_freeze());
    source_->run<&snapshot_of<group_sessions>>(0, [this](auto bytes) {
      if (bytes) job_->bytes = *std::move(bytes);
      job_->is_in_background = false;
      on_ready_();
    });
    source_->release();
  }
  void restore(hosted_group& target, snapshot_info const& info, group_sessions initial) {
    begin(target);
    job_->machine.emplace(std::move(initial));
    job_->restores = info;
    job_->bytes.reserve(static_cast<std::size_t>(info.bytes));
  }

  /// Requires `can_step`.
  void step(instant now) {
    if (!job_->restores) return write_chunk(*job_, now);
    if (job_->offset < job_->restores->bytes) return read_chunk(*job_);
    job_->machine =
        group()->replica().install_machine(std::move(*job_->machine), *job_->restores, now);
    finish();
  }

 private:
  static constexpr std::size_t chunk_bytes = std::size_t{1} << 20;
  /// Saving so much takes about as long as starting a child process.
  static constexpr std::uint64_t fork_bytes = std::uint64_t{4} << 20;
  static constexpr std::size_t max_unwritten_chunks = 8;

  struct job {
    hosted_group* group = nullptr;  // null once the job has ended
    std::optional<snapshot_info> restores;
    std::size_t offset = 0;
    bool is_in_background = false;
    // The other thread uses only these.
    std::optional<result<group_sessions>> machine;
    std::vector<std::byte> bytes;
  };

  void begin(hosted_group& subject) {
    job_ = std::make_shared<job>();
    job_->group = &subject;
  }
  void in_background(void (*action)(job&)) {
    job_->is_in_background = true;
    workers_.thread([action, work = job_] { action(*work); },
                    [this, work = job_] {
                      work->is_in_background = false;
                      if (work->group != nullptr) on_ready_();
                    });
  }
  /// Freeing a large state is slow too.
  void finish() {
    in_background([](job& work) {
      work.machine.reset();
      std::vector<std::byte>{}.swap(work.bytes);
    });
    cancel();
  }

  void write_chunk(job& work, instant now) {
    source_.reset();
    if (work.bytes.empty()) {  // the child process has failed
      work.group->replica().give_up_snapshot();
      work.group->replica().take_snapshot(now);
      return finish();
    }
    if (work.group->log().unwritten_snapshot_parts() >= max_unwritten_chunks) return;
    std::size_t const total = work.bytes.size();
    byte_view const chunk{work.bytes.data() + work.offset,
                          std::min(chunk_bytes, total - work.offset)};
    work.offset += chunk.size();
    if (!work.group->replica().add_to_snapshot(chunk, total) || work.offset == total) finish();
  }
  void read_chunk(job& work) {
    std::uint64_t const total = work.restores->bytes;
    auto const count =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(chunk_bytes, total - work.offset));
    auto const chunk =
        work.group->log().read_snapshot({work.restores->at, work.offset, count, total});
    if (!chunk) return finish();  // a newer snapshot has arrived, or the storage has failed
    work.bytes.insert(work.bytes.end(), chunk->begin(), chunk->end());
    work.offset += count;
    if (work.offset != total) return;
    in_background([](job& whole) { whole.machine = machine_of(whole.bytes, **whole.machine); });
  }

  background_workers const& workers_;
  std::function<void()> on_ready_;
  std::shared_ptr<job> job_;
  std::optional<frozen_states<group_sessions>> source_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
