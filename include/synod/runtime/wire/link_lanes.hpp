// SPDX-License-Identifier: BSL-1.0
// Lets control frames overtake data on one ordered connection.
//
// Priority cannot reach into the buffers of kernels and proxies. So the sender measures how long
// its bytes take, and holds back data that would wait there. Its records are bodies of `alive`
// frames, which older programs ignore. Until a probe is echoed, all frames keep their order.
//
// | first byte | record   | then                                                     |
// |------------|----------|----------------------------------------------------------|
// | 0          | probe    | u64: the bytes of data that were sent before it          |
// | 1          | echo     | the same number; optionally u64: its sender's clock, ns  |
// | 2, 3, 4    | fragment | the next bytes of the frames of that `lane`, by its order |
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/byte_window.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/wire/detail/byte_buffer.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Frames of one lane keep their order. The data lanes share the link evenly.
enum class lane : std::uint8_t { entries, requests, snapshots, control };

/// Appends whole frames to `out`, which is what the connection writes next.
class link_lanes {
 public:
  link_lanes(adapters::peer_options const& options, adapters::byte_buffer& out) noexcept
      : options_(options),
        out_(out),
        fragment_bytes_(std::min(options.fragment_bytes, options.max_frame_bytes / 2)),
        window_(2 * fragment_bytes_, milliseconds(100)) {}

  /// Whether the other side echoes probes.
  bool is_paced() const noexcept { return is_paced_; }
  std::size_t queued_bytes(lane which) const noexcept { return of(which).unsent.size(); }
  /// Whether the lane has been backed up for long.
  bool is_congested(lane which, auto const& clock) const noexcept {
    return !of(which).marks.empty() && clock() - of(which).marks.front().at > max_queuing;
  }
  bool has_snapshot_in_flight() const noexcept {
    return queued_bytes(lane::snapshots) != 0 || echoed_ < snapshot_end_;
  }
  std::uint64_t echoed_bytes() const noexcept { return echoed_; }
  std::size_t memory() const noexcept {
    std::size_t sum = 0;
    for (data_lane const& each : lanes_) sum += each.unsent.capacity() + each.received.capacity();
    return sum;
  }
  /// Not during `receive`.
  void release_empty_buffers() noexcept {
    for (data_lane& each : lanes_) {
      if (each.unsent.empty()) each.unsent.release();
      if (each.received.empty()) each.received.release();
    }
  }
  /// When to `pump` if no echo arrives: a snapshot waits for its rate limit.
  std::optional<instant> next_deadline() const noexcept { return resumes_at_; }

  /// Whether a frame of this size may go to `out` at once. Then call `on_sent`.
  bool may_bypass(lane which, std::size_t bytes, auto const& clock) const noexcept {
    if (!is_paced_ || which == lane::control) return true;
    if (queued_bytes(which) != 0 || which == lane::snapshots) return false;
    std::uint64_t const after = sent_ - echoed_ + bytes;
    return after <= window_.floor() || after <= window(clock());
  }
  void on_sent(lane which, std::size_t bytes, auto const& clock) {
    if (which != lane::control) sent_ += bytes;
    bool const is_first = !std::exchange(has_probed_, true);
    if (is_first || (is_paced_ && sent_ - probed_ >= fragment_bytes_)) probe(clock());
  }
  /// Append a frame to it, and call `on_queued`.
  adapters::byte_buffer& queue(lane which) noexcept { return of(which).unsent; }
  void on_queued(lane which, instant now) {
    data_lane& one = of(which);
    std::uint64_t const end = one.sent + one.unsent.size();
    if (one.marks.empty() || now - one.marks.back().at > milliseconds(10)) {
      one.marks.push_back({end, now});
    } else {
      one.marks.back().end = end;
    }
    pump(now);
  }

  /// Sends fragments while the window has room.
  void pump(instant now) {
    resumes_at_.reset();
    for (std::size_t idle = 0; idle != lanes_.size() && sent_ - echoed_ < window(now);) {
      next_lane_ = (next_lane_ + 1) % lanes_.size();
      idle = may_send(static_cast<lane>(next_lane_), now) ? 0 : idle + 1;
      if (idle == 0) send_fragment(static_cast<lane>(next_lane_), now);
    }
  }
  /// Before the connection closes.
  void release_all(instant now) {
    for (lane const which : {lane::entries, lane::requests}) {
      while (queued_bytes(which) != 0) send_fragment(which, now);
    }
  }

  /// Handles the body of an `alive` frame. Passes completed frames to `deliver(kind, body)`, whose
  /// error ends the connection.
  std::optional<error> receive(std::span<std::byte const> record, auto const& clock,
                               auto const& deliver) {
    if (record.empty()) return std::nullopt;
    auto const tag = std::to_integer<std::size_t>(record.front());
    if (tag >= first_fragment + lanes_.size()) return std::nullopt;  // of a later version
    if (tag >= first_fragment)
      return reassemble(lanes_[tag - first_fragment].received, record.subspan(1), deliver);
    std::uint64_t number = 0;
    synod::detail::byte_reader from{record.subspan(1)};
    if (!from.get(number)) return from.error();
    if (tag == echo_tag) {
      std::uint64_t sent_at = 0;
      return on_echo(number, from.get(sent_at) ? std::optional{sent_at} : std::nullopt, clock());
    }
    if (out_.size() / 2 > options_.max_queue_bytes)
      return error{errc::bad_input, "link: the peer sends probes, but does not read", 0};
    echoed_at_ = clock();
    append_frame(out_, frame_kind::alive, {}, echo_tag, number, echoed_at_.ns);
    return std::nullopt;
  }

 private:
  static constexpr std::uint8_t probe_tag = 0;
  static constexpr std::uint8_t echo_tag = 1;
  static constexpr std::uint8_t first_fragment = 2;
  static constexpr duration max_queuing = milliseconds(250);
  static constexpr std::size_t kept_memory = std::size_t{1} << 20;

  /// The lane's bytes up to `end` were queued at about this time.
  struct queue_mark {
    std::uint64_t end = 0;
    instant at;
  };
  struct data_lane {
    adapters::byte_buffer unsent;
    std::uint64_t sent = 0;
    array_queue<queue_mark> marks;
    adapters::byte_buffer received;  // the beginning of a frame
  };
  struct sent_probe {
    std::uint64_t number = 0;
    std::uint64_t in_flight = 0;
    instant at;
    duration sending;  // since the oldest probe in flight
  };

  data_lane& of(lane which) noexcept { return lanes_[static_cast<std::size_t>(which)]; }
  data_lane const& of(lane which) const noexcept { return lanes_[static_cast<std::size_t>(which)]; }
  std::uint64_t window(instant now) const noexcept {
    return std::min<std::uint64_t>(window_.bytes(now), options_.max_queue_bytes);
  }
  bool may_send(lane which, instant now) noexcept {
    if (queued_bytes(which) == 0) return false;
    if (which != lane::snapshots || snapshot_due_ <= now) return true;
    resumes_at_ = snapshot_due_;
    return false;
  }
  void send_fragment(lane which, instant now) {
    data_lane& one = of(which);
    std::size_t const size = std::min(one.unsent.size(), fragment_bytes_);
    append_frame(out_, frame_kind::alive, one.unsent.bytes().first(size),
                 static_cast<std::uint8_t>(first_fragment + static_cast<std::uint8_t>(which)));
    one.unsent.drop_front(size);
    one.sent += size;
    sent_ += size;
    while (!one.marks.empty() && one.marks.front().end <= one.sent) one.marks.drop_front(1);
    if (one.unsent.empty() && one.unsent.capacity() > kept_memory) one.unsent.release();
    if (which == lane::snapshots) on_snapshot_bytes(size, now);
    if (which == lane::snapshots || sent_ - probed_ >= fragment_bytes_) probe(now);
  }
  void on_snapshot_bytes(std::size_t bytes, instant now) noexcept {
    snapshot_end_ = sent_;
    std::uint64_t const rate = options_.snapshot_bytes_per_second;
    if (rate == 0) return;
    // A late timer does not lower the rate.
    if (now - snapshot_due_ > milliseconds(50)) snapshot_due_ = now;
    snapshot_due_ = snapshot_due_ + duration{seconds(bytes).ns / rate};
  }
  void probe(instant now) {
    probed_ = sent_;
    probes_.push_back(
        {sent_, sent_ - echoed_, now, probes_.empty() ? duration{} : now - probes_.front().at});
    append_frame(out_, frame_kind::alive, {}, probe_tag, sent_);
  }
  std::optional<error> on_echo(std::uint64_t number, std::optional<std::uint64_t> sent_at,
                               instant now) {
    if (probes_.empty() || probes_.front().number != number)
      return error{errc::bad_input, "link: an echo without a probe", 1};
    sent_probe const& echoed = probes_.front();
    duration const round_trip = now - echoed.at;
    if (echoed_at_ < echoed.at) least_delay_.reset();  // the other side has sent little meanwhile
    window_.on_delivery(echoed.in_flight, round_trip, now, echoed.sending,
                        sent_at ? wait_of_echo(now.ns - *sent_at, round_trip) : duration{});
    probes_.drop_front(1);
    echoed_ = number;
    is_paced_ = true;
    if (sent_ - probed_ >= fragment_bytes_) probe(now);  // sent before the first echo
    pump(now);
    return std::nullopt;
  }
  /// How long it was behind the other side's data. If each side took that for the path's latency,
  /// their queues would grow in turns. `delay` includes the offset of the two clocks, modulo 2^64.
  duration wait_of_echo(std::uint64_t delay, duration round_trip) noexcept {
    std::uint64_t const excess = delay - least_delay_.value_or(delay);
    std::uint64_t const wait = excess > INT64_MAX ? 0 : std::min(excess, round_trip.ns);
    least_delay_ = delay - wait;
    return {wait};
  }
  std::optional<error> reassemble(adapters::byte_buffer& stream, std::span<std::byte const> more,
                                  auto const& deliver) {
    std::copy(more.begin(), more.end(), stream.room(more.size()).begin());
    stream.append(more.size());
    while (!stream.empty()) {
      auto const found = scan_frame(stream.bytes(), options_.max_frame_bytes);
      if (!found) return found.error();
      if (found->size == 0) return std::nullopt;
      if (found->kind != frame_kind::message && found->kind != frame_kind::forwarded)
        return error{errc::bad_input, "link: a fragment of a control frame", 0};
      if (auto const bad = deliver(found->kind, found->body)) return bad;
      stream.drop_front(found->size);
    }
    if (stream.capacity() > kept_memory) stream.release();
    return std::nullopt;
  }

  adapters::peer_options const& options_;
  adapters::byte_buffer& out_;
  std::size_t fragment_bytes_;
  synod::detail::byte_window window_;
  std::array<data_lane, 3> lanes_;
  std::size_t next_lane_ = 0;
  array_queue<sent_probe> probes_;            // not yet echoed
  std::optional<std::uint64_t> least_delay_;  // of the other side's echoes
  instant echoed_at_;                         // by this side
  // Positions in the data of all lanes.
  std::uint64_t sent_ = 0;
  std::uint64_t probed_ = 0;
  std::uint64_t echoed_ = 0;
  std::uint64_t snapshot_end_ = 0;
  instant snapshot_due_;
  std::optional<instant> resumes_at_;
  bool has_probed_ = false;
  bool is_paced_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
