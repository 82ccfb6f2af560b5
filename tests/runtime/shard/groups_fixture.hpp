// SPDX-License-Identifier: BSL-1.0
// Group hosts on simulated disks, connected by ordered links, in virtual time.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/runtime/shard/node/shard_host.hpp"

namespace groups_test {

using namespace synod;
using namespace synod::runtime::sharding;

/// Keeps and echoes the last command. "lease" sets a deadline a minute ahead; "halt" halts.
using runtime::snapshot_target;
using runtime::space_report;

struct echo_state final : group_state {
  std::vector<std::byte> last;
  instant applied_at;
  std::optional<instant> deadline;

  std::string_view text() const {
    return {reinterpret_cast<char const*>(last.data()), last.size()};
  }
  std::unique_ptr<group_state> copy() const override { return std::make_unique<echo_state>(*this); }
  std::size_t apply(context const& in, byte_view command,
                    std::span<std::byte> out) noexcept override {
    last.assign(command.begin(), command.end());
    applied_at = in.now;
    if (text() == "lease") deadline = in.now + minutes(1);
    return query({}, out);
  }
  std::size_t query(byte_view, std::span<std::byte> out) const noexcept override {
    if (last.size() <= out.size()) std::copy(last.begin(), last.end(), out.begin());
    return last.size();
  }
  std::optional<instant> next_deadline() const noexcept override { return deadline; }
  void expire(instant now, log_index) noexcept override {
    if (deadline <= now) deadline.reset();
  }
  error halted() const noexcept override {
    return text() == "halt" ? error{errc::bad_input, "halted"} : error{};
  }
  std::uint64_t fingerprint() const noexcept override { return last.size(); }
  void save(std::vector<std::byte>& out) const override {
    out.insert(out.end(), last.begin(), last.end());
  }
  bool saves_within(std::uint64_t budget) const noexcept override { return last.size() <= budget; }
  bool can_freeze() const noexcept override { return true; }
  result<std::unique_ptr<group_state>> restored(byte_view saved) const override {
    auto state = std::make_unique<echo_state>();
    state->last.assign(saved.begin(), saved.end());
    return std::unique_ptr<group_state>{std::move(state)};
  }
};

/// Nodes 1 to 3 have every group, and 1 is the preferred leader. Node 4 starts empty.
class world final : runtime::node_driver {
 public:
  /// Finishes its job in the next `serve`, unless the world `holds_jobs`.
  struct held_worker final : runtime::snapshot_worker {
    held_worker(world& in, snapshot_target<group_sessions>& of, group_sessions initial)
        : net(in), target(of), like(std::move(initial)) {}

    bool begin_snapshot() override {
      if (is_busy() || !target.begin_snapshot()) return false;
      bytes = snapshot_of(target.machine());
      ++net.background_jobs;
      return true;
    }
    void serve() override {
      if (!is_busy()) restores = target.snapshot_to_restore();
      if (!is_busy() && restores) {
        auto const size = static_cast<std::uint32_t>(restores->bytes);
        byte_view const all = target.read_snapshot({restores->at, 0, size, size}).value();
        bytes.assign(all.begin(), all.end());
        ++net.background_jobs;
      } else if (is_busy() && !net.holds_jobs) {
        auto const whole = std::exchange(bytes, {});
        if (auto const info = std::exchange(restores, {})) {
          (void)target.install_machine(machine_of(whole, like), *info);
        } else {
          target.add_to_snapshot(whole, whole.size());
        }
      }
    }
    bool is_busy() override { return !bytes.empty(); }

    world& net;
    snapshot_target<group_sessions>& target;
    group_sessions like;
    std::vector<std::byte> bytes;
    std::optional<snapshot_info> restores;
  };
  struct process final : host_port {
    process(world& in, sharded_options chosen) : net(in), options(std::move(chosen)) {}

    std::unique_ptr<group_state> initial_state(group_id) override {
      return std::make_unique<echo_state>();
    }
    bool is_up(node_id peer) const override { return peers.contains(peer.value); }
    bool send(node_id to, lane, byte_view batch) override {
      ++net.batches;
      net.later([this, to, bytes = std::vector<std::byte>(batch.begin(), batch.end())] {
        process& peer = net.at(to.value);
        if (peer.is_up({options.id})) (void)peer.host->receive({options.id}, bytes);
      });
      return true;
    }
    void on_answer(ticket, answer const& what) override {
      net.answers.push_back(what.what);
      net.response_bytes = what.response.size();
    }
    void publish(space_report const&) override {}
    void on_elected(group_id) override { ++net.elections; }
    version_goal const& wanted_version() const override {
      static version_goal const original;
      return original;
    }
    void check_initial_state(group_id, group_sessions const&) override {}
    void on_change(group_id) override {}
    void report(std::string const& event) override { events.push_back(event); }
    void on_failure(failure_kind, std::string const& why) override { failure = why; }

    world& net;
    sharded_options options;
    memory_storage disk{1, milliseconds(1)};
    std::set<std::uint64_t> peers;
    std::vector<std::string> events;
    std::string failure;
    std::optional<shard_host> host;
  };

  explicit world(std::uint32_t shards, sharded_options options = {}) {
    options.shards = shards;
    std::vector<node_id> const voters{{1}, {2}, {3}};
    for (options.id = 1; options.id <= 4; ++options.id) {
      process& added = processes_.emplace_back(*this, options);
      for (group_id group = 0; options.id <= 3 && group < shards; ++group) {
        (void)added.disk.open(group, {options.id}).bootstrap(*membership::make(voters));
      }
      start(options.id);
    }
    pass(milliseconds(50));
  }

  process& at(std::uint64_t id) { return processes_[static_cast<std::size_t>(id - 1)]; }
  shard_host& operator[](std::uint64_t id) { return *at(id).host; }
  echo_state const& state(std::uint64_t id, group_id group = 0) {
    return static_cast<echo_state const&>(at(id).host->state(group));
  }
  std::uint64_t metric(std::uint64_t id, std::string const& name) {
    synod::detail::metrics_writer out;
    at(id).host->add_metrics(out);
    std::string const text = out.take();
    return std::stoull(text.substr(text.find(' ', text.find("\nsynod_" + name + " "))));
  }

  void start(std::uint64_t id) {
    process& node = at(id);
    shard_workers workers;
    workers.snapshots = [this](snapshot_target<group_sessions>& target, group_sessions like) {
      return std::make_unique<held_worker>(*this, target, std::move(like));
    };
    node.host.emplace(node_, node.disk, node.options, node, workers);
    node.host->start(node.options.shards, [id](group_id) { return id == 1; });
    for (std::uint64_t peer = 1; peer <= processes_.size(); ++peer) link(id, peer, true);
  }
  void kill(std::uint64_t id) {
    for (std::uint64_t peer = 1; peer <= processes_.size(); ++peer) link(id, peer, false);
    at(id).host.reset();
    at(id).disk.crash(random_bits());
  }
  void link(std::uint64_t a, std::uint64_t b, bool is_up) {
    if (a == b || !at(a).host || !at(b).host) return;
    for (auto const& [end, peer] : {std::pair{a, b}, std::pair{b, a}}) {
      at(end).peers.erase(peer);
      if (is_up) at(end).peers.insert(peer);
      at(end).host->on_peer_change({peer});
    }
  }

  void pass(duration span) {
    instant const end = now_ + span;
    while (due_ && *due_ <= end) {
      now_ = std::max(now_, *due_);
      ++polls;
      node_.poll();
    }
    now_ = end;
  }
  /// Whether the command was applied within 50 ms.
  bool write(std::uint64_t id, group_id group, std::string const& text) {
    std::vector<std::byte> command(text.size() + 16);
    command.resize(
        *machine::encode_command(machine::session_direct{std::as_bytes(std::span{text})}, command));
    std::vector<std::byte> framed(framed_bytes(command.size()));
    frame_entry(command, framed.data());
    answers.clear();
    at(id).host->propose(group, {}, {framed, 1});
    pass(milliseconds(50));
    return answers == std::vector{outcome::response};
  }
  /// Whether, after time to settle, no timer fires and no message travels for an hour.
  bool falls_silent() {
    pass(seconds(8));
    std::uint64_t const before = polls;
    pass(seconds(5));
    if (polls == before) pass(hours(1));
    return polls == before;
  }
  instant now() const noexcept override { return now_; }

  duration latency = milliseconds(1);
  std::uint64_t polls = 0;
  std::uint64_t batches = 0;
  std::uint64_t elections = 0;
  std::uint64_t background_jobs = 0;
  bool holds_jobs = false;
  std::vector<outcome> answers;
  std::size_t response_bytes = 0;

 private:
  std::uint64_t random_bits() override { return random_.below(UINT64_MAX); }
  void set_timer(std::optional<instant> due) override { due_ = due; }
  std::shared_ptr<runtime::peer_network> make_network(adapters::peer_options const&,
                                                      runtime::link_events&) override {
    return nullptr;
  }
  void later(std::function<void()> action) {
    in_flight_.emplace_back(now_ + latency, std::move(action));
    delivery_.set(in_flight_.front().first);
  }
  void deliver() {
    for (; !in_flight_.empty() && in_flight_.front().first <= now_; in_flight_.pop_front())
      in_flight_.front().second();
    if (!in_flight_.empty()) delivery_.set(in_flight_.front().first);
  }

  instant now_;
  std::optional<instant> due_;
  splitmix64 random_{1};
  runtime::alarm_queue node_{*this};
  std::deque<std::pair<instant, std::function<void()>>> in_flight_;
  runtime::alarm_queue::alarm delivery_{node_, [this] { deliver(); }};
  std::deque<process> processes_;
};

}  // namespace groups_test
