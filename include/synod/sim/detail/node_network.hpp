// SPDX-License-Identifier: BSL-1.0
// Simulated TCP between nodes: ordered streams of real frames that stall, slow down and break.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "synod/sim/detail/simulated_driver.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

using runtime::frame_kind;
using runtime::link_stage;

struct member_run;

struct tapped_frame {
  member_run& from;
  member_run& to;
  std::uint64_t stamp;  ///< of the sender, when the frame left
  runtime::frame_kind kind;
  std::span<std::byte const> body;
};

class wire_tap {
 public:
  virtual std::uint64_t stamp(member_run const& sender) const = 0;
  virtual void before_frame(tapped_frame const& frame) = 0;
  virtual void after_frame(tapped_frame const& frame, bool is_link_open) = 0;

 protected:
  ~wire_tap() = default;
};

/// One direction between two hosts.
struct route {
  instant cut_until;
  instant slow_until;
  std::uint64_t ns_per_byte = 0;  ///< while it is slow
  duration delay = {};            ///< on top of the random latency
  std::uint64_t carried = 0;      ///< bytes
};

/// Keeps every endpoint and link until the run ends, so that events can refer to them.
class network {
 public:
  class endpoint;

  explicit network(world& in) : world_(in), latency_(in.up_to(milliseconds(10))) {
    if (in.one_in(3)) fragment_bytes = 128;
  }
  /// The host of a port is its remainder by `port_stride`.
  network(world& in, duration latency, std::size_t port_stride)
      : world_(in), latency_(latency), port_stride_(port_stride) {}

  /// For later endpoints. With a small one, ordinary messages are fragmented and overtaken.
  std::size_t fragment_bytes = adapters::peer_options{}.fragment_bytes;

  /// The CPU time that a new connection takes at each end, as a TLS handshake does.
  duration handshake_cost = {};

  /// Valid until the next call.
  route& between(std::size_t from, std::size_t to) {
    if (routes_.size() <= from) routes_.resize(from + 1);
    if (routes_[from].size() <= to) routes_[from].resize(to + 1);
    return routes_[from][to];
  }
  void heal() { routes_.clear(); }
  /// Later connections to `from` reach `to`, as after a change in DNS.
  void redirect(std::uint16_t from, std::uint16_t to) { redirects_[from] = to; }

  class link final : public runtime::peer_link {
   public:
    link(endpoint& owner, runtime::link_stage first)
        : runtime::peer_link(owner.options_, first), owner_(owner), world_(owner.net_.world_) {
      watch(options_.hello_timeout);
    }

    void open() override {
      stage = runtime::link_stage::open;
      heard_ = world_.now();
      watch(options_.keep_alive);
    }
    void end_gently() override {
      stage = runtime::link_stage::refused;
      watch(options_.hello_timeout);
    }
    void close() override {
      if (std::exchange(stage, runtime::link_stage::closed) == runtime::link_stage::closed) return;
      out_.release();
      transmit();
    }
    std::shared_ptr<runtime::peer_link> shared() override {
      return {std::shared_ptr<void>{}, this};
    }
    std::vector<std::string> names() const override { return {"client"}; }

   private:
    friend endpoint;
    struct segment {
      instant due;
      adapters::byte_buffer frames;  // empty: the end of the stream
    };
    /// The stamp of the frames that end at or before this offset in the stream.
    struct stamp_mark {
      std::uint64_t end = 0;
      std::uint64_t stamp = 0;
    };

    route& path() const { return owner_.net_.between(owner_.host_, other_->owner_.host_); }
    void wake() override {
      if (owner_.tap_ != nullptr)
        stamps_.push_back({sent_bytes_ + out_.size(), owner_.tap_->stamp(*owner_.run_)});
      if (frames_ == 1) flush_later();
    }
    /// For the next frame that arrives at the other end.
    std::uint64_t take_stamp(std::size_t frame_bytes) {
      arrived_bytes_ += frame_bytes;
      while (stamps_.size() > 1 && stamps_.front().end < arrived_bytes_) stamps_.pop_front();
      return stamps_.empty() ? 0 : stamps_.front().stamp;
    }
    void flush_later() {
      world_.at(owner_.busy_until(), [this] { owner_.is_busy() ? flush_later() : try_flush(); });
    }
    instant now() const noexcept override { return std::max(world_.now(), owner_.busy_until()); }
    void start_lane_timer(duration delay) override {
      world_.after(delay, [this] { resume_lanes(); });
    }
    void try_flush() override {
      if (stage != runtime::link_stage::closed && !out_.empty()) transmit();
    }
    void transmit() {
      instant const due = world_.now() + path().delay + world_.up_to(owner_.net_.latency_);
      // A slow route delivers a long write frame by frame.
      while (due < path().slow_until && out_.size() > 4096) {
        auto const first = runtime::scan_frame(out_.bytes(), options_.max_frame_bytes);
        if (!first || first->size == out_.size()) break;
        adapters::byte_buffer one;
        std::copy_n(out_.bytes().begin(), first->size, one.room(first->size).begin());
        one.append(first->size);
        out_.drop_front(first->size);
        transmit(due, std::move(one));
      }
      transmit(due, std::exchange(out_, {}));
      frames_ = 0;
      has_sent_ = true;
    }
    void transmit(instant due, adapters::byte_buffer frames) {
      if (!in_flight_.empty()) due = std::max(due, in_flight_.back().due);
      // What is still queued when a slow period ends drains at the usual speed.
      if (due < path().slow_until)
        due = std::min(due + duration{frames.size() * path().ns_per_byte}, path().slow_until);
      path().carried += frames.size();
      if (in_flight_.empty()) world_.at(due, [this] { deliver(); });
      sent_bytes_ += frames.size();
      in_flight_.push_back({due, std::move(frames)});
    }
    void deliver() {
      if (other_->stage == runtime::link_stage::closed) return in_flight_.clear();
      if (world_.now() < path().cut_until)
        return world_.after(milliseconds(200), [this] { deliver(); });
      if (other_->owner_.is_busy())
        return world_.at(other_->owner_.busy_until(), [this] { deliver(); });
      segment const next = std::move(in_flight_.front());
      in_flight_.pop_front();
      if (!in_flight_.empty()) world_.at(in_flight_.front().due, [this] { deliver(); });
      other_->receive(next);
    }
    void receive(segment const& arrived) {
      if (arrived.frames.empty()) return end("closed by the other side");
      heard_ = world_.now();
      auto bytes = arrived.frames.bytes();
      while (!bytes.empty() && stage != runtime::link_stage::closed &&
             stage != runtime::link_stage::refused) {
        auto const found = runtime::scan_frame(bytes, stage == runtime::link_stage::open
                                                          ? options_.max_frame_bytes
                                                          : runtime::max_hello_bytes);
        if (!found || found->size == 0) return world_.fail("wire: an unreadable frame");
        std::uint64_t const stamp = other_->take_stamp(found->size);
        auto const deliver = [&](runtime::frame_kind kind, std::span<std::byte const> body) {
          auto const tapped = [&] {
            return tapped_frame{*other_->owner_.run_, *owner_.run_, stamp, kind, body};
          };
          if (owner_.tap_ != nullptr) owner_.tap_->before_frame(tapped());
          if (owner_.watch) owner_.watch(*this, true, kind, body);
          if (other_->owner_.watch) other_->owner_.watch(*other_, false, kind, body);
          auto const bad = owner_.events_.on_frame(*this, kind, body);
          if (!bad && owner_.tap_ != nullptr)
            owner_.tap_->after_frame(tapped(), stage == runtime::link_stage::open);
          return bad;
        };
        if (auto const bad = take_frame(found->kind, found->body, deliver))
          return world_.fail(std::string("wire: ") + bad->what);
        bytes = bytes.subspan(found->size);
      }
    }
    void end(std::string const& reason) {
      runtime::link_stage const before = stage;
      close();
      if (before != runtime::link_stage::closed) owner_.events_.on_end(*this, before, reason);
    }
    void watch(duration span) {
      world_.after(span, [this, timer = ++timers_] {
        if (timer != timers_ || stage == runtime::link_stage::closed) return;
        if (owner_.is_busy()) return watch((owner_.busy_until() + microseconds(2)) - world_.now());
        if (stage != runtime::link_stage::open) return owner_.events_.on_late(*this);
        if (world_.now() - heard_ >= options_.silence) return end("silent");
        if (!std::exchange(has_sent_, false)) send(2, runtime::frame_kind::alive, {});
        watch(options_.keep_alive);
      });
    }

    endpoint& owner_;
    world& world_;
    link* other_ = nullptr;
    std::list<segment> in_flight_;
    std::list<stamp_mark> stamps_;
    std::uint64_t sent_bytes_ = 0;
    std::uint64_t arrived_bytes_ = 0;
    std::uint64_t timers_ = 0;
    instant heard_;
    bool has_sent_ = false;
  };

  class endpoint final : public runtime::peer_network {
   public:
    endpoint(network& net, member_run& run, wire_tap& tap, adapters::peer_options const& options,
             runtime::link_events& events)
        : net_(net), run_(&run), tap_(&tap), options_(options), events_(events) {
      options_.fragment_bytes = net.fragment_bytes;
    }
    endpoint(network& net, std::size_t host, adapters::peer_options const& options,
             runtime::link_events& events)
        : net_(net), options_(options), events_(events), host_(host) {
      options_.fragment_bytes = net.fragment_bytes;
    }

    /// Sees each frame of its own links, incoming or not, as that arrives.
    std::function<void(runtime::peer_link const&, bool is_incoming, runtime::frame_kind,
                       std::span<std::byte const>)>
        watch;

    /// Its links wait for this host's CPU. The driver outlives the run.
    endpoint& runs_on(simulated_driver& driver) noexcept {
      driver_ = &driver;
      return *this;
    }

    maybe_error listen(adapters::peer_address const& at) override {
      port_ = at.port;
      host_ = net_.host_of(port_);
      return std::nullopt;
    }
    std::uint16_t port() const override { return port_; }
    void start_accepting() override { net_.listeners_[port_] = this; }
    void dial(adapters::peer_location const& to) override {
      if (dials_.contains(to.node)) net_.world_.fail("wire: two dials to one node at a time");
      dials_[to.node] = ++dial_count_;
      attempt({to.node, to.at.port, dial_count_, net_.world_.now() + options_.hello_timeout},
              net_.world_.up_to(net_.latency_));
    }
    void cancel_dial(node_id node) override { dials_.erase(node); }
    void stop() override {
      dials_.clear();
      net_.listeners_.erase(port_);
    }

    /// The process dies. After a power failure its peers are not notified.
    void kill(bool notifies_peers) {
      stop();
      for (link& each : links_) {
        if (notifies_peers) each.close();
        each.stage = runtime::link_stage::closed;
      }
    }
    void reset_links_to(std::size_t host) {
      for (link& each : links_) {
        if (each.other_->owner_.host_ == host) each.end("connection reset");
      }
    }
    bool has_open_link_to(std::uint64_t host) const {
      return std::any_of(links_.begin(), links_.end(), [&](link const& each) {
        return each.stage == runtime::link_stage::open && each.other_->owner_.host_ == host;
      });
    }

   private:
    friend link;
    struct pending_dial {
      node_id node;
      std::uint16_t port = 0;
      std::uint64_t number = 0;
      instant deadline;
    };

    instant busy_until() const noexcept { return driver_ ? driver_->busy_until() : instant{}; }
    bool is_busy() const noexcept { return net_.world_.now() < busy_until(); }
    void attempt(pending_dial const& to, duration delay) {
      net_.world_.after(delay, [this, to] {
        auto const current = dials_.find(to.node);
        if (current == dials_.end() || current->second != to.number) return;
        instant const now = net_.world_.now();
        bool const is_cut = now < net_.between(host_, net_.host_of(to.port)).cut_until ||
                            now < net_.between(net_.host_of(to.port), host_).cut_until;
        if (is_cut && now < to.deadline) return attempt(to, milliseconds(500));
        dials_.erase(current);
        auto const moved = net_.redirects_.find(to.port);
        auto const listener =
            net_.listeners_.find(moved != net_.redirects_.end() ? moved->second : to.port);
        if (is_cut || listener == net_.listeners_.end())
          return events_.on_dial_failed(to.node, is_cut ? "timed out" : "refused");
        connect(to.node, *listener->second);
      });
    }
    void connect(node_id node, endpoint& remote) {
      link& outgoing = links_.emplace_back(*this, runtime::link_stage::hello_sent);
      link& incoming = remote.links_.emplace_back(remote, runtime::link_stage::hello_awaited);
      outgoing.other_ = &incoming;
      incoming.other_ = &outgoing;
      incoming.address = "host" + std::to_string(host_);
      for (simulated_driver* const each : {driver_, remote.driver_}) {
        if (each != nullptr && net_.handshake_cost != duration{}) each->pause(net_.handshake_cost);
      }
      remote.events_.on_accepted(incoming);
      events_.on_dialled(node, outgoing);
    }

    network& net_;
    simulated_driver* driver_ = nullptr;
    member_run* run_ = nullptr;
    wire_tap* tap_ = nullptr;
    adapters::peer_options options_;
    runtime::link_events& events_;
    std::uint16_t port_ = 0;
    std::size_t host_ = 0;
    std::map<node_id, std::uint64_t> dials_;
    std::uint64_t dial_count_ = 0;
    std::list<link> links_;
  };

  endpoint& attach(member_run& run, wire_tap& tap, adapters::peer_options const& options,
                   runtime::link_events& events) {
    return endpoints_.emplace_back(*this, run, tap, options, events);
  }
  /// Without a tap. The endpoint need not listen.
  endpoint& attach(std::size_t host, adapters::peer_options const& options,
                   runtime::link_events& events) {
    return endpoints_.emplace_back(*this, host, options, events);
  }

 private:
  std::size_t host_of(std::uint16_t port) const noexcept { return port % port_stride_; }

  world& world_;
  duration latency_;
  std::size_t port_stride_ = 10;
  std::vector<std::vector<route>> routes_;
  std::map<std::uint16_t, endpoint*> listeners_;
  std::map<std::uint16_t, std::uint16_t> redirects_;
  std::deque<endpoint> endpoints_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
