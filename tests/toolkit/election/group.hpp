// SPDX-License-Identifier: BSL-1.0
// A group of nodes that elect a leader, with links that can be cut. A message takes 10 ms.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "synod/election/ballot_leader.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "tests/support/catch.hpp"

namespace synod::test::election {

template <class Core = synod::election::ballot_leader<>>
class group {
 public:
  explicit group(std::size_t size, duration lease = {}) : lease_(lease) {
    for (std::uint64_t id = 1; id <= size; ++id) who_.add_voter({id});
    nodes_.resize(size);
    for (std::size_t i = 0; i < size; ++i) start(i + 1);
  }
  group(group const&) = delete;

  void start(std::uint64_t id) {
    node& one = nodes_[id - 1];
    typename Core::options o{.self = {id}, .who = who_, .lease = lease_};
    one.host.emplace(Core::start(o, *one.disk.recover(), now_).value(), one.disk,
                     wire{this, id - 1});
    one.is_up = true;
  }
  /// Starts again, and finds this ballot on its disk.
  void start(std::uint64_t id, ballot known) {
    nodes_[id - 1].disk.write(known, {}, {});
    start(id);
  }
  void stop(std::uint64_t id) { nodes_[id - 1].is_up = false; }
  void cut(std::uint64_t a, std::uint64_t b) { cut_[a - 1][b - 1] = cut_[b - 1][a - 1] = true; }
  void mend() { cut_ = {}; }
  /// All lose each other, but for one, whom everybody still reaches.
  void leave_only(std::uint64_t center) {
    for (std::uint64_t a = 1; a <= nodes_.size(); ++a) {
      for (std::uint64_t b = a + 1; b <= nodes_.size(); ++b) {
        if (a != center && b != center) cut(a, b);
      }
    }
  }
  /// Each link is there or not, by a bit.
  void cut_at_random(std::uint64_t links) {
    mend();
    for (std::uint64_t a = 1; a <= nodes_.size(); ++a) {
      for (std::uint64_t b = a + 1; b <= nodes_.size(); ++b, links /= 2) {
        if (links % 2 == 0) cut(a, b);
      }
    }
  }
  /// How many nodes, itself included, the node reaches that reaches the most.
  std::size_t best_connected() const {
    std::size_t most = 0;
    for (std::size_t a = 0; a < nodes_.size(); ++a) {
      std::size_t reached = 0;
      for (std::size_t b = 0; b < nodes_.size(); ++b) reached += !cut_[a][b];
      most = std::max(most, reached);
    }
    return most;
  }
  void campaign(std::uint64_t id, bool may_lead) { step(id - 1, typename Core::request{may_lead}); }

  void pass(duration span) {
    for (instant const end = now_ + span; now_ < end; now_ = now_ + milliseconds(10)) {
      auto const arriving = std::exchange(sent_, {});
      for (packet const& p : arriving) {
        if (nodes_[p.to].is_up) step(p.to, received<message>{{p.from + 1}, p.what});
      }
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (nodes_[i].is_up) step(i, timer_expired{});
      }
    }
  }

  leadership const& at(std::uint64_t id) const { return nodes_[id - 1].host->core().current(); }
  /// Those who lead.
  std::vector<std::uint64_t> leaders() const {
    std::vector<std::uint64_t> all;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i].is_up && nodes_[i].host->core().current().leads) all.push_back(i + 1);
    }
    return all;
  }
  /// The only one that leads; 0: there is none, or several.
  std::uint64_t leader() const { return leaders().size() == 1 ? leaders()[0] : 0; }
  /// Whether somebody leads before a time until which another one was told to be the only one.
  bool breaks_a_lease() const {
    for (std::uint64_t const id : leaders()) {
      for (std::size_t i = 0; i < nodes_.size(); ++i) {
        if (i + 1 != id && nodes_[i].leased_until > now_) return true;
      }
    }
    return false;
  }
  /// Whether it leads, and knows that it is the only one.
  bool holds_lease(std::uint64_t id) const {
    auto const until = nodes_[id - 1].host->core().leads_until();
    return until && *until > now_;
  }
  /// How often somebody began to lead.
  std::size_t terms() const { return terms_; }

 private:
  using message = typename Core::message;
  struct packet {
    std::size_t from, to;
    message what;
  };
  struct wire {
    group* all;
    std::size_t self;

    void send(node_id to, message const& m, payload) noexcept {
      if (!all->cut_[self][to.value - 1]) all->sent_.push_back({self, to.value - 1, m});
    }
  };
  struct node {
    memory_record<ballot> disk;
    std::optional<core_host<Core, memory_record<ballot>, wire>> host;
    bool is_up = false;
    instant leased_until;  // the latest that it was ever told, in any life
  };
  struct counts_terms {
    std::size_t& terms;
    void decided(leadership const& now) noexcept { terms += now.leads; }
  };

  void step(std::size_t i, auto const& event) {
    node& one = nodes_[i];
    one.host->step(event, {}, now_, counts_terms{terms_});
    one.host->complete_writes(now_, counts_terms{terms_});
    one.leased_until =
        std::max(one.leased_until, one.host->core().leads_until().value_or(instant{}));
  }

  membership who_;
  duration lease_;
  std::vector<node> nodes_;
  std::vector<packet> sent_;
  std::array<std::array<bool, max_group_size>, max_group_size> cut_{};
  instant now_;
  std::size_t terms_ = 0;
};

}  // namespace synod::test::election
