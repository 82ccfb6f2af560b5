// SPDX-License-Identifier: BSL-1.0
// The clients of simulated replicas: what they ask, whom, and what becomes of it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/sim/detail/client_connection.hpp"
#include "synod/sim/detail/client_history.hpp"
#include "synod/sim/detail/ghost_log.hpp"
#include "synod/sim/detail/setup.hpp"
#include "synod/sim/detail/stated_costs.hpp"
#include "synod/sim/detail/typed_model.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// What the leader of `ballot` must have applied before it answers a question.
struct sim_freshness {
  synod::ballot ballot;
  log_index index;
  instant time;
  std::uint64_t said = 0;  ///< its messages so far: only later ones can confirm that it leads
};

/// Each asks one thing after another, of any node. Those with a session repeat a command until they
/// know what became of it; one may have none, asks once, up to three commands together, and may
/// never learn it. Questions are repeated until they are answered. All retries come from
/// `outstanding_calls`, as in a service.
///
/// O-ANSWER: each entry of a proposal is answered once and in order, each question once, until a
/// refusal or an unknown end closes it; and nothing waits for ever. What is refused or superseded
/// is never executed, anything else at most once, and before its response. No request fails without
/// a cause. A leader executes the commands of its own clients in the order in which they came.
template <class Sim, class Workload>
class replica_clients {
  using model = typename Workload::sequential;

 public:
  static constexpr duration election_timeout = Sim::election_timeout;

  /// A new run.
  void begin(Sim& s, Workload& load, std::size_t nodes, splitmix64 random, bool moves_on = false) {
    sim_ = &s;
    moves_on_ = moves_on;
    load_ = &load;
    nodes_ = nodes;
    random_ = random;
    history_.begin(s.verdict(), load.sequential_initial());
    if constexpr (detail::tracks_coverage<Workload>) {
      history_.set_budget(load.options.checker_steps, load.options.checker_bytes);
    }
    open_.clear();
    counts_.assign(1024, {});
    is_well_.fill(false);
    silent_ = false;
    answered_ = answered_at_healing_ = 0;
    think_ = {election_timeout.ns / 64 + random_.below(election_timeout.ns / 8)};
    sends_copies_ = random_.below(3) == 0;
    all_.clear();
    all_.resize(6 + random_.below(5));
    for (std::size_t n = 0; n < all_.size(); ++n) {
      all_[n].has_session = n != 1 || random_.below(2) == 0;
      // Some sessions end within the run, so that machines have deadlines to meet.
      if (n == 8) all_[n].connection = detail::client_connection{{16 * election_timeout.ns}};
      all_[n].target = random_.below(nodes);
      sim_->wake_later(wake_of(n), {election_timeout.ns * 2 + n});
    }
  }
  void silence() noexcept { silent_ = true; }
  /// Healed and left alone for so long, all is well with the nodes for which `is_heard(slot)`.
  template <class IsHeard>
  void resume(IsHeard&& is_heard) {
    expect_answers(is_heard);
    for (std::size_t slot = 0; slot < nodes_; ++slot) is_well_[slot] = is_heard(slot);
    silent_ = false;
    answered_at_healing_ = answered_;
    for (std::size_t n = 0; n < all_.size(); ++n) sleep(n);
  }
  /// Whether enough were answered since they came back; where requests are given: all.
  bool content() const noexcept {
    if (sim_->requests() == nullptr) return answered_ >= answered_at_healing_ + 3 * all_.size();
    for (std::size_t n = 0; n < all_.size(); ++n) {
      if (all_[n].waits || given(n) != nullptr) return false;
    }
    return true;
  }
  /// No node for which `is_heard(slot)` owes an answer any more.
  template <class IsHeard>
  void expect_answers(IsHeard&& is_heard) {
    for (auto const& one : open_) {
      if (!is_heard(one.slot)) continue;
      report(one.slot,
             "never answers a request of client " + std::to_string((one.id.value & 0xff) + 1));
      return;
    }
  }
  history_counts judge() { return history_.judge(); }

  /// A client's time has come: it has thought, or waited for long enough. `stale()` is a node that
  /// only believes to lead, where there is one.
  void wake(std::uint64_t what, auto&& stale) {
    std::size_t const n = what & 0xff;
    client& c = all_[n];
    if (what >> 8 != c.attempt || silent_) return;
    if (c.waits && !std::exchange(c.asks_again, false)) {  // in vain
      c.target = (c.target + 1) % nodes_;
      if (!c.call.is_question && !c.has_session) {
        c.waits = false;  // it will never know
      } else {
        c.connection.disconnect();
      }
    }
    if (c.waits) return ask(n);
    if (sim_->requests() != nullptr) {
      sim_request const* const next = given(n);
      if (next == nullptr) return;
      if (next->at > sim_->now()) return sim_->wake_later(wake_of(n), next->at - sim_->now());
      c.target = next->target;
      random_ = next->random;
      c.call = load_->draw(random_);
      for (c.entries = 0; c.entries < c.operations.size() && given(n) && given(n)->at == next->at;
           ++c.entries) {
        c.asked = static_cast<std::size_t>(given(n) - sim_->requests()->data()) + 1;
      }
    } else {
      splitmix64 how{random_()};
      splitmix64 const before = random_;
      c.call = load_->draw(random_);
      if (how.below(4) == 0) c.target = how.below(nodes_);
      if (c.call.is_question || how.below(4) == 0) c.target = stale().value_or(c.target);
      c.entries =
          c.call.is_question || c.has_session ? 1 : static_cast<std::uint32_t>(1 + how.below(3));
      for (auto i = c.entries; i != 0; --i) sim_->requested({n, c.target, sim_->now(), before});
    }
    begin_request(n);
    ask(n);
  }

  void answered(std::size_t slot, ticket id, answer const& what) {
    settle(slot, id, what);
    std::size_t const n = id.value & 0xff;
    client& c = all_[n];
    // Of any attempt: a question may be held for longer than its client is patient.
    if (what.what == outcome::pending && c.waits && c.call.is_question) {
      c.connection.cancel();
      return done(n);
    }
    bool const responds = c.has_session && !c.call.is_question && what.what == outcome::response;
    if (id.value >> 8 < (responds ? c.first_attempt : c.attempt) || !c.waits) return;
    if (responds) c.first_attempt = c.attempt + 1;
    if (what.leader) c.target = what.leader->value - 1;
    if (!what.leader && moves_on_ && what.what == outcome::refused) {
      c.target = (c.target + 1) % nodes_;
    }
    if (!c.call.is_question && !c.has_session) return hear_plain(n, what);
    c.connection.on_answer(what);
    if (!c.connection.status()) return ask_again(n, what);
    if (sends_copies_ && !c.call.is_question) c.copies = 1 + random_.below(3);
    done(n);
  }

  /// The first node has applied an entry; `command` is its `ghost_hash`.
  void executed(std::size_t slot, std::uint64_t command) { count(slot, command, -1, 1); }

  /// Nobody answers for a process that is gone.
  void crashed(std::size_t slot) {
    if constexpr (detail::checks_responses<Workload>) {
      for (open_request const& r : open_) {
        if (r.slot == slot) load_->responses.closed(r.id);
      }
    }
    std::erase_if(open_, [&](open_request const& r) { return r.slot == slot; });
  }

 private:
  struct client {
    detail::client_connection connection{seconds(600)};
    sim_call call;
    std::array<std::size_t, 3> operations{};  // in the history
    std::uint32_t entries = 0;                // of one without a session
    std::uint32_t heard = 0;                  // of them
    std::uint64_t copies = 0;                 // of its command in a proposal, once it has a session
    std::uint64_t attempt = 0;
    std::uint64_t first_attempt = 0;  // at what its session proposes now: late responses count
    std::size_t asked = 0;            // of the requests that are given: where its next one may be
    std::size_t target = 0;
    bool has_session = false;
    bool waits = false;
    bool asks_again = false;  // it waits for the moment to do so, not for an answer
    bool is_told = false;     // people have read what it asks
    bool is_no_news = false;  // what it asks again is in no log yet
  };
  struct open_request {
    ticket id;
    std::size_t slot = 0;
    std::uint32_t entries = 0;  // 0: a question
    std::uint32_t answered = 0;
    std::uint64_t command = 0;  // the hash of each entry
    std::size_t bytes = 0;
    sim_freshness due;  // when it was asked
  };
  struct command_count {
    std::uint64_t command = 0;
    std::int64_t proposed = 0;  // and neither executed nor refused
    std::int64_t executed = 0;  // and not answered
  };

  // The next of the requests that are given to this client; null: there is none.
  sim_request const* given(std::size_t n) const noexcept {
    std::vector<sim_request> const& all = *sim_->requests();
    std::size_t at = all_[n].asked;
    while (at < all.size() && all[at].client != n) ++at;
    return at < all.size() ? &all[at] : nullptr;
  }
  std::uint64_t wake_of(std::size_t n) const noexcept { return all_[n].attempt << 8 | n; }
  duration thinking() noexcept { return {1 + random_.below(2 * think_.ns)}; }
  void sleep(std::size_t n) { sim_->wake_later(wake_of(n), thinking()); }
  static std::string name(std::size_t n) { return "client " + std::to_string(n + 1); }
  static std::vector<std::byte> bytes_of(std::span<std::byte const> bytes) {
    return {bytes.begin(), bytes.end()};
  }

  void begin_request(std::size_t n) {
    client& c = all_[n];
    c.heard = 0;
    c.first_attempt = c.attempt + 1;
    c.waits = true;
    c.is_told = c.is_no_news = false;
    for (std::uint32_t i = 0; i < c.entries; ++i) {
      c.operations[i] = history_.asked(n + 1, c.call, sim_->now());
    }
    if constexpr (detail::tracks_coverage<Workload>) load_->coverage->generated(c.call);
    if (c.call.is_question || c.has_session) return c.connection.begin(c.call);
    std::vector<std::byte> one(c.call.bytes.size() + 16);
    one.resize(machine::encode_command(machine::session_direct{c.call.bytes}, one).value());
    plain_.resize(framed_bytes(one.size()));
    frame_entry(one, plain_.data());
  }
  // Copies of a command in a session fill proposals and logs, and add nothing to the history.
  payload proposal_of(client const& c) {
    std::span<std::byte const> const one = c.has_session ? c.connection.request() : plain_;
    auto const copies = std::min<std::uint64_t>(c.copies, sim_->model().least_limit() / one.size());
    auto const entries = std::max(c.entries, static_cast<std::uint32_t>(copies));
    frames_.clear();
    for (auto i = entries; i != 0; --i) frames_.insert(frames_.end(), one.begin(), one.end());
    return {frames_, entries};
  }

  void ask(std::size_t n) {
    client& c = all_[n];
    ++c.attempt;
    ticket const id{wake_of(n)};
    std::size_t const slot = c.target;
    duration const patient{election_timeout.ns + random_.below(2 * election_timeout.ns)};
    if (!sim_->nodes()[slot].up()) {
      if (!c.call.is_question && !c.has_session) give_up_plain(n);
      c.target = (slot + 1) % nodes_;
      return sleep(n);
    }
    sim_->wake_later(wake_of(n), patient);
    bool const again = std::exchange(c.is_told, true);
    if (!std::exchange(c.is_no_news, false)) {
      sim_->note([&] {
        std::string const what = load_->text(c.call);
        std::string text = name(n) + " asks n" + std::to_string(slot + 1);
        text += (again ? " again: " : ": ") + what;
        for (std::uint32_t i = 1; i < c.entries; ++i) text += " and " + what;
        return text;
      });
    }
    is_alone_ = is_well_[slot] && open_.empty();
    payload const entries = c.call.is_question ? payload{} : proposal_of(c);
    sim_freshness const due = sim_->model().freshness(slot, is_alone_);
    if (c.call.is_question) {
      open_.push_back({id, slot, 0, 0, 0, c.call.bytes.size(), due});
    } else {
      std::uint64_t const command = ghost_hash(payload_reader{entries}.next());
      open_.push_back({id, slot, entries.entries, 0, command, entries.bytes.size(), due});
      count(slot, command, entries.entries, 0);
    }
    // A copy: an immediate rejection refills the connection's buffer.
    auto const query = c.call.is_question ? bytes_of(c.connection.request()) : bytes_of({});
    if constexpr (detail::checks_responses<Workload>) {
      load_->wakes.requested(c.call);
      load_->responses.requested(id, c.call,
                                 c.call.is_question ? query : payload_reader{entries}.next());
    }
    sim_->call(slot, [&](auto& node, instant now) {
      if (c.call.is_question) return node.query(id, query, now);
      node.propose(id, entries, now);
    });
  }
  // At once where that was only the way to it, otherwise after a while.
  void ask_again(std::size_t n, answer const& heard) {
    ++all_[n].attempt;
    all_[n].asks_again = true;
    all_[n].is_no_news = heard.what != outcome::unknown;
    std::uint64_t const most = heard.what == outcome::response ? 1000 : election_timeout.ns / 4;
    sim_->wake_later(wake_of(n), {1 + random_.below(most)});
  }

  void done(std::size_t n) {
    client& c = all_[n];
    ++c.attempt;
    ++answered_;
    c.waits = c.asks_again = false;
    if (c.connection.status() == call_status::done) {
      responded(n, c.operations[0], c.connection.response());
    } else {
      sim_->note([&] { return name(n) + " gives up"; });
    }
    sleep(n);
  }
  void responded(std::size_t n, std::size_t operation, std::vector<std::byte> const& response) {
    sim_call const& call = all_[n].call;
    history_.answered(operation, response, sim_->now());
    if constexpr (detail::tracks_coverage<Workload>) load_->coverage->responded(call, response);
    sim_->note([&] { return name(n) + " receives: " + load_->text(call, response); });
  }

  void hear_plain(std::size_t n, answer const& what) {
    client& c = all_[n];
    if (what.what == outcome::refused) return give_up_plain(n), ++c.attempt, sleep(n);
    if (what.what == outcome::unknown) return c.waits = false, ++c.attempt, sleep(n);
    std::size_t const operation = c.operations[what.offset % c.operations.size()];
    if (what.what == outcome::superseded) history_.refused(operation);
    if (what.what == outcome::response) {
      auto const said = machine::read_response(what.response);
      if (said && said->status == machine::session_status::ok) {
        responded(n, operation, bytes_of(said->response));
      }
    }
    if (++c.heard < c.entries) return;
    c.waits = false;
    ++c.attempt;
    ++answered_;
    sleep(n);
  }
  // What was not yet answered of it is in no log.
  void give_up_plain(std::size_t n) {
    client& c = all_[n];
    for (std::uint32_t i = c.heard; i < c.entries; ++i) history_.refused(c.operations[i]);
    c.waits = false;
  }

  // O-ANSWER.
  void settle(std::size_t slot, ticket id, answer const& what) {
    auto const it = std::find_if(open_.begin(), open_.end(), [&](open_request const& r) {
      return r.id == id && r.slot == slot;
    });
    if (it == open_.end()) return report(slot, "answers what nobody waits for");
    bool const ends = what.what == outcome::refused || what.what == outcome::unknown;
    if (!ends && it->entries != 0 && what.offset != it->answered) {
      return report(slot, "answers entry " + std::to_string(what.offset) + " of a proposal after " +
                              std::to_string(it->answered));
    }
    if (!has_cause(*it, what)) {
      report(slot, std::string("has no cause to say: ") + name_of(what.what));
    }
    if (it->entries == 0) {
      if (!ends) sim_->model().has_read(slot, it->due);
    } else if (what.what == outcome::refused || what.what == outcome::superseded) {
      count(slot, it->command, -std::int64_t{ends ? it->entries - it->answered : 1}, 0);
    } else if (!ends) {
      count(slot, it->command, 0, -1);
      for (auto r = open_.begin(); r != it && sim_->model().leads_in(slot, it->due.ballot); ++r) {
        if (r->entries != 0 && r->due.ballot == it->due.ballot) report(slot, "reorders commands");
      }
    }
    bool const is_closed = ends || ++it->answered >= it->entries;
    if constexpr (detail::checks_responses<Workload>) {
      load_->responses.answered(id, what);
      if (is_closed) load_->responses.closed(id);
    }
    if (is_closed) open_.erase(it);
  }
  bool has_cause(open_request const& r, answer const& what) const {
    if (what.what == outcome::response || what.what == outcome::response_too_large) return true;
    if (what.what == outcome::pending) {
      client const& c = all_[r.id.value & 0xff];
      return r.id.value >> 8 != c.attempt || !sim_->model().leads_in(r.slot, r.due.ballot) ||
             sim_->nodes()[r.slot].process->machine().query(c.call.bytes, {}) == no_answer_yet;
    }
    // A forwarded request can time out behind slow calls.
    if (detail::charges_time<Workload> && what.reason != refusal::too_large) return true;
    if (what.reason == refusal::too_large) return r.bytes > sim_->model().least_limit();
    return what.reason == refusal::full ? !is_alone_ : !is_well_[r.slot];
  }
  // A command whose place another one has taken is not followed.
  void count(std::size_t slot, std::uint64_t command, std::int64_t proposed,
             std::int64_t executed) {
    command_count& c = counts_[static_cast<std::size_t>(command % counts_.size())];
    if (c.command == 0 && proposed > 0) c.command = command;
    if (c.command != command || command == 0) return;
    c.proposed += proposed;
    c.executed += executed;
    if (c.executed < 0) report(slot, "responds to a command that was not executed");
    if (c.proposed < 0) {
      report(slot, "executes a command twice, or one that is said never to be executed");
    }
  }
  void report(std::size_t slot, std::string const& what) {
    sim_->verdict().report("O-ANSWER", "n" + std::to_string(slot + 1) + " " + what);
  }

  Sim* sim_ = nullptr;
  Workload* load_ = nullptr;
  std::size_t nodes_ = 0;
  splitmix64 random_;
  duration think_;
  std::vector<client> all_;
  std::vector<open_request> open_;
  std::vector<std::byte> plain_;   // the framed command of the client without a session
  std::vector<std::byte> frames_;  // what is being proposed
  client_history<model> history_;
  std::vector<command_count> counts_;               // by hash
  std::array<bool, largest_group_size> is_well_{};  // healed, and a member
  bool is_alone_ = false;  // the last request went to such a node, and no other was open
  bool silent_ = false;
  bool sends_copies_ = false;
  bool moves_on_ = false;  // from a node that knows no leader: it may not belong to the group
  std::uint64_t answered_ = 0;
  std::uint64_t answered_at_healing_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
