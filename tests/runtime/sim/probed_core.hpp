// SPDX-License-Identifier: BSL-1.0
// A core that tests, inside a simulated replica, what only a bare core's host uses: bursts of reads
// on any member, the reports of changes, and the fields that `check_messages` requires.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "synod/base/detail/random.hpp"
#include "synod/raft.hpp"
#include "synod/raft/check_messages.hpp"

namespace synod::test {

/// What all cores of one run share.
struct probe_facts {
  log_index committed;               ///< the highest index that any core has reported
  std::uint64_t follower_reads = 0;  ///< that succeeded, in all runs
};
inline probe_facts probed_run;

template <class Core>
class probed_core : public Core {
  using configuration = basic_configuration<Core::member_capacity>;

 public:
  using is_probed = void;

  static result<probed_core> start(raft::options const& options,
                                   typename Core::recovered const& stored, instant now) noexcept {
    result<Core> const started = Core::start(options, stored, now);
    if (!started) return started.error();
    if (stored.life.value == 1) probed_run.committed = {};  // a new run
    probed_core made;
    static_cast<Core&>(made) = *started;
    made.random_ = splitmix64{options.seed};
    made.id_ = options.self;
    made.members_ = made.members();
    made.is_committed_ = made.commit() >= made.members_.at.index;
    return made;
  }

  template <class Event, log_host<Core> Host>
    requires requires(Core core, Event const& event, host_archetype<Core>& host) {
      core.step(event, instant{}, host);
    }
  void step(Event const& event, instant now, Host& host) noexcept {
    tap<Host> tapped{*this, host};
    if constexpr (std::same_as<Event, received<typename Core::message>>) {
      heard_at_[event.from] = ++arrivals_;
      if (event.message.type == raft::message_type::read_index)
        requested_at_.try_emplace({event.from, event.message.number}, arrivals_);
    }
    if constexpr (std::same_as<Event, read_index>) {
      read(event.id, now, tapped);
    } else {
      Core::step(event, now, tapped);
    }
    if constexpr (std::same_as<Event, received<typename Core::message>>) {
      bool const is_due = random_.below(reads_.empty() ? 24 : 96) == 0;
      for (auto left = !is_due                 ? 0
                       : random_.below(4) != 0 ? 1
                                               : random_.below(40);
           left != 0; --left)
        read({}, now, tapped);
    }
    check_reports();
    // Counts steps too, because a paused process takes none.
    if (!reads_.empty() && ++reads_.front().steps > 2000 && now - reads_.front().since > seconds(5))
      fault_ = "probe: a read does not end";
  }

  char const* broken_invariant() const noexcept {
    return fault_ != nullptr ? fault_ : Core::broken_invariant();
  }
  friend bool operator==(probed_core const&, probed_core const&) = default;

 private:
  struct waiting_read {
    std::optional<ticket> of_replica;
    log_index must_see;
    instant since;
    std::uint64_t steps = 0;
    friend bool operator==(waiting_read const&, waiting_read const&) = default;
  };

  template <class Host>
  struct tap {
    probed_core& self;
    Host& next;

    auto const& storage() noexcept { return next.storage(); }
    void write(typename Core::batch const& batch, write_id id) noexcept { next.write(batch, id); }
    void send(node_id to, sealed<typename Core::message> const& message) noexcept {
      auto const* const open = message.open(self.durable_upto());
      if (open != nullptr && open->type == raft::message_type::read_index_reply)
        self.check_grant(to, open->number);
      if (open != nullptr &&
          detail::without_unused_fields(*open, raft::used_by::any_protocol) != *open)
        self.fault_ = "probe: a message uses a field that check_messages does not require";
      next.send(to, message);
    }
    void decided(log_index upto) noexcept {
      probed_run.committed = std::max(probed_run.committed, upto);
      next.decided(upto);
    }
    void stopped(error why) noexcept { next.stopped(why); }
    void appended(ticket id, log_position first) noexcept { next.appended(id, first); }
    void refused(ticket id, refusal kind, std::optional<node_id> leader, error why) noexcept {
      if (why.code == errc::ok) self.fault_ = "probe: a refusal has no reason";
      next.refused(id, kind, leader);
    }
    void read_ready(ticket id, log_index at) noexcept {
      waiting_read const ended = self.end_read(id);
      if (at < ended.must_see) self.fault_ = "probe: a read misses a committed entry";
      if (!self.leads()) ++probed_run.follower_reads;
      if (ended.of_replica) next.read_ready(*ended.of_replica, at);
    }
    void read_failed(ticket id, refusal kind, std::optional<node_id> leader) noexcept {
      if (kind == refusal::full) self.fault_ = "probe: no room for a read";
      if (auto const own = self.end_read(id).of_replica) next.read_failed(*own, kind, leader);
    }
    bool may_commit() noexcept { return next.may_commit(); }
    bool may_campaign() noexcept { return next.may_campaign(); }
    void leader_changed(synod::leadership const& now) noexcept { self.leader_ = now; }
    void members_changed(configuration const& latest, bool is_committed) noexcept {
      self.members_ = latest;
      self.is_committed_ = is_committed;
    }
  };

  void read(std::optional<ticket> of_replica, instant now, auto& tapped) {
    reads_.push_back({of_replica, probed_run.committed, now});
    Core::step(read_index{{ended_reads_ + reads_.size()}}, now, tapped);
  }
  waiting_read end_read(ticket id) {
    bool const is_oldest = id.value == ended_reads_ + 1;
    if (!is_oldest && id.value != ended_reads_ + reads_.size())
      fault_ = "probe: reads end out of order";
    waiting_read const ended = is_oldest ? reads_.front() : reads_.back();
    is_oldest ? reads_.pop_front() : reads_.pop_back();
    ended_reads_ += is_oldest ? 1 : 0;
    return ended;
  }
  void check_grant(node_id follower, std::uint64_t request) {
    std::uint64_t const since = requested_at_.at({follower, request});
    if (this->is_cut_off([&](node_id each) { return each == id_ || heard_at_[each] >= since; }))
      fault_ = "probe: a read is granted, but no quorum has been heard since its request";
  }
  void check_reports() {
    if (!this->next_deadline()) return;
    synod::leadership const now = this->leadership();
    if (now.leader != leader_.leader || (now.leader && now != leader_))
      fault_ = "probe: a change of leader was not reported";
    if (members_ != this->members() || is_committed_ != (this->commit() >= members_.at.index))
      fault_ = "probe: a change of members was not reported";
  }

  node_id id_;
  splitmix64 random_;
  std::uint64_t arrivals_ = 0;  // counts messages; the clock of the next two
  std::map<node_id, std::uint64_t> heard_at_;
  std::map<std::pair<node_id, std::uint64_t>, std::uint64_t> requested_at_;  // by follower, number
  std::deque<waiting_read> reads_;
  std::uint64_t ended_reads_ = 0;
  synod::leadership leader_;  // as last reported, like the next two
  configuration members_;
  bool is_committed_ = false;
  char const* fault_ = nullptr;
};

template <class Observer>
struct probed : Observer {
  using core = probed_core<typename Observer::core>;
};

}  // namespace synod::test
