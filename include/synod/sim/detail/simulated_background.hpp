// SPDX-License-Identifier: BSL-1.0
// The threads and child processes of `large_snapshots`, under virtual time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/sim/detail/simulated_driver.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Runs actions on a host for as long as it exists.
class host_events {
 public:
  explicit host_events(simulated_driver& host) : host_(host) {}
  host_events(host_events const&) = delete;
  host_events& operator=(host_events const&) = delete;

  void soon(std::function<void()> action) { schedule({}, nullptr, std::move(action)); }
  void after_job(std::function<void()> action) {
    schedule(host_.sim().up_to(host_.background.longest_job), &host_.background.stalls_until,
             std::move(action));
  }
  void after_database_step(std::function<void()> action) {
    schedule(host_.sim().up_to(host_.background.longest_database_step),
             &host_.background.database_stalls_until, std::move(action));
  }
  void cancel_all() { alive_ = std::make_shared<bool>(); }
  bool is_failing() const noexcept { return host_.sim().now() < host_.background.fails_until; }

 private:
  void schedule(duration delay, instant const* stall, std::function<void()> action) {
    host_.sim().after(delay, [this, stall, alive = std::weak_ptr{alive_}, act = std::move(action)] {
      if (alive.expired()) return;
      instant const now = host_.sim().now();
      if (now < host_.busy_until()) return schedule(host_.busy_until() - now, stall, act);
      if (stall != nullptr && now < *stall) return schedule(milliseconds(100), stall, act);
      act();
    });
  }

  simulated_driver& host_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

/// As `adapters::snapshot_saver`. The bytes come in a few parts.
class simulated_saver {
 public:
  using part_handler = std::function<bool(std::span<std::byte const>, std::uint64_t)>;

  simulated_saver(simulated_driver& host, part_handler part, std::function<void(bool)> ended)
      : sim_(host.sim()), events_(host), part_(std::move(part)), ended_(std::move(ended)) {}

  template <class Machine>
  void begin(Machine const& machine) {
    if (events_.is_failing()) return end();
    if (!runtime::has_frozen_view(machine))
      return collect(runtime::saved_view<Machine const&>{machine});
    try {
      runtime::with_frozen_view(machine, [this]<class View>(View view) {
        scan_ = [this, frozen = std::make_shared<View>(std::move(view))] {
          this->collect(*frozen);
        };
      });
    } catch (...) {
      end();
    }
  }
  void read() {
    if (is_over_ || std::exchange(is_reading_, true)) return;
    events_.after_job([this] {
      is_reading_ = false;
      deliver();
    });
  }
  void stop() {
    is_over_ = true;
    scan_ = nullptr;
    events_.cancel_all();
  }
  bool is_over() const noexcept { return is_over_; }

 private:
  static constexpr std::size_t smallest_part = 64;

  void collect(auto&& view) {
    stream_snapshot(view, [this](std::span<std::byte const> part, std::uint64_t) {
      bytes_.insert(bytes_.end(), part.begin(), part.end());
      return true;
    });
  }
  void deliver() {
    if (events_.is_failing()) return end();
    try {
      if (scan_) std::exchange(scan_, nullptr)();
    } catch (...) {
      return end();
    }
    std::size_t const left = bytes_.size() - sent_;
    std::size_t const size = std::min(left, smallest_part + sim_.below(2 * bytes_.size()));
    sent_ += size;
    bool const wants_more = part_(std::span{bytes_}.subspan(sent_ - size, size), bytes_.size());
    if (!is_over_ && (!wants_more || size == left)) end();
  }
  void end() {
    bool const is_whole = sent_ != 0 && sent_ == bytes_.size();
    sim_.count(is_whole ? "seen: a snapshot saved in the background" : "seen: a failed snapshot");
    stop();
    ended_(is_whole);
  }

  world& sim_;
  host_events events_;
  part_handler part_;
  std::function<void(bool)> ended_;
  std::function<void()> scan_;
  std::vector<std::byte> bytes_;
  std::size_t sent_ = 0;
  bool is_reading_ = false;
  bool is_over_ = false;
};

/// A job takes effect at the end of its duration. Destroying this object drops it, as a crash does.
class simulated_background {
 public:
  using loop = simulated_driver;
  using saver = simulated_saver;

  explicit simulated_background(loop& host) : host_(host), posted_(host), thread_(host) {}

  instant now() const noexcept { return host_.now(); }
  bool run(std::function<void()> job) {
    finish();
    if (thread_.is_failing()) return false;
    job_ = std::move(job);
    thread_.after_job([this] { finish(); });
    return true;
  }
  bool is_running() const noexcept { return job_ != nullptr; }
  void post(std::function<void()> action) { posted_.soon(std::move(action)); }
  std::shared_ptr<saver> make_saver(auto const& part, auto const& ended) {
    return std::make_shared<saver>(host_, part, ended);
  }
  std::uint64_t fork_bytes() const noexcept { return host_.background.fork_bytes; }

 private:
  void finish() {
    thread_.cancel_all();
    if (job_) std::exchange(job_, nullptr)();
  }

  simulated_driver& host_;
  host_events posted_;
  host_events thread_;
  std::function<void()> job_;
};

template <class Machine>
using simulated_snapshots = runtime::background_snapshots<Machine, simulated_background>;

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
