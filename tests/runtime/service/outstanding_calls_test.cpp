// SPDX-License-Identifier: BSL-1.0
#include "synod/runtime/calls/outstanding_calls.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/service/detail/call_type.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"

using namespace synod;

namespace {

struct note {
  std::uint64_t number = 0;
};
struct how_often {
  std::uint64_t number = 0;
};
struct how_many {};
struct notebook {
  using calls = synod::calls<note, how_often, how_many>;
  std::map<std::uint64_t, std::uint64_t> noted;
  std::vector<std::uint64_t> in_turn;

  std::uint64_t apply(note const& one) {
    return in_turn.push_back(one.number), ++noted[one.number];
  }
  std::uint64_t query(how_many const&) const { return in_turn.size(); }
  std::uint64_t query(how_often const& one) const {
    return noted.contains(one.number) ? noted.at(one.number) : 0;
  }
};
using detail::call_types;
constexpr auto const& types = call_types<notebook, notebook::calls>;

/// One log behind a bad network. Entries are executed at once, later, or never; what is answered is
/// true, if it is answered. Of a proposal any part is executed; where it `keeps_prefixes`, as logs
/// do, a first part.
class bad_network {
 public:
  bad_network(synod::runtime::outstanding_calls& of, std::uint64_t seed)
      : calls_(of), random_(seed) {}

  void propose(ticket id, payload entries) {
    is_late_ = random_.below(2) == 0;
    if (!is_good && random_.below(12) == 0) return answered(id, refused(refusal::not_leader));
    std::uint32_t offset = 0;
    bool is_cut = false;
    for (payload_reader each{entries}; !each.done(); ++offset) {
      auto const entry = each.next();
      switch (is_good ? 9 : is_cut ? 1 : random_.below(keeps_prefixes ? 4 * entries.entries : 12)) {
        case 1:
          is_cut = keeps_prefixes;
          answered(id, {outcome::superseded, offset, {}, {}, {}});
          break;
        case 2:  // a leader dies: what is left may come from another one, at any time
          for (late_.push_back({{entry.begin(), entry.end()}}); !each.done();) {
            auto const next = each.next();
            if (keeps_prefixes && random_.below(16) == 0) break;
            if (keeps_prefixes) {
              late_.back().emplace_back(next.begin(), next.end());
            } else if (random_.below(2) == 0) {
              late_.push_back({{next.begin(), next.end()}});
            }
          }
          return answered(id, {outcome::unknown, offset, {}, {}, {}});
        default:
          response_.resize(execute(entry));
          answered(id, {outcome::response, offset, response_, {}, {}});
      }
    }
  }
  void query(ticket id, std::span<std::byte const> question) {
    is_late_ = random_.below(2) == 0;
    if (!is_good && random_.below(4) == 0) return answered(id, refused(refusal::not_leader));
    response_.resize(64);
    response_.resize(machine_.query(question, response_));
    answered(id, {outcome::response, 0, response_, {}, {}});
  }

  /// Some answers arrive, and some late entries.
  void pass(duration time) {
    time_ = time_ + time;
    std::array<std::byte, 64> command;
    std::size_t const size = decltype(machine_)::advance(time_, command);
    execute(std::span{command}.first(size));
    while (!late_.empty() && (is_good || random_.below(keeps_prefixes ? 12 : 3) == 0)) {
      std::size_t const which = random_.below(late_.size());
      for (auto const& entry : late_[which]) execute(entry);
      late_.erase(late_.begin() + static_cast<std::ptrdiff_t>(which));
    }
    auto const arrived = std::exchange(answers_, {});
    for (auto const& [id, what, response] : arrived) {
      answer with = what;
      with.response = response;
      calls_.on_answer(id, with);
    }
  }
  std::uint64_t count(std::uint64_t number) const {
    return machine_.inner().value().query(how_often{number});
  }
  std::vector<std::uint64_t> const& in_turn() const { return machine_.inner().value().in_turn; }
  /// One of the sessions ends, if there is one of that age.
  void end_session() {
    if (opened_.empty()) return;
    auto const which =
        opened_[opened_.size() - 1 - random_.below(std::min<std::size_t>(opened_.size(), 6))];
    std::array<std::byte, 64> command;
    execute(
        std::span{command}.first(*machine::encode_command(machine::session_close{which}, command)));
  }

  bool is_good = false;
  bool keeps_prefixes = false;

 private:
  struct held {
    ticket id;
    answer what;
    std::vector<std::byte> response;
  };

  std::size_t execute(std::span<std::byte const> entry) {
    response_.resize(256);
    if (entry[0] == std::byte(machine::session_verb::open)) opened_.push_back({index_ + 1});
    return machine_.apply(log_index{++index_}, entry, response_);
  }
  void answered(ticket id, answer const& what) {
    if (!is_late_) return calls_.on_answer(id, what);
    answers_.push_back({id, what, {what.response.begin(), what.response.end()}});
  }

  synod::runtime::outstanding_calls& calls_;
  splitmix64 random_;
  machine::sessions<typed_machine<notebook>> machine_ =
      machine::sessions<typed_machine<notebook>>::make({64, 64, 64, seconds(600)}).value();
  std::uint64_t index_ = 0;
  std::vector<log_index> opened_;
  instant time_;
  std::vector<std::byte> response_;
  std::vector<std::vector<std::vector<std::byte>>> late_;  // entries that come together
  std::vector<held> answers_;
  bool is_late_ = false;  // the answers to one proposal stay in order
};

/// Executes everything at once, for whoever asks.
struct one_log {
  void propose(ticket id, payload entries) {
    std::uint32_t offset = 0;
    for (payload_reader each{entries}; !each.done(); ++offset) {
      std::array<std::byte, 256> response;
      std::size_t const size = machine.apply(last = next(last), each.next(), response);
      asks->on_answer(id, {outcome::response, offset, std::span{response}.first(size), {}, {}});
    }
  }
  void query(ticket, std::span<std::byte const>) {}

  synod::runtime::outstanding_calls* asks = nullptr;
  synod::machine::sessions<typed_machine<notebook>> machine;
  log_index last;
};

/// A program that calls, and remembers what became of it.
struct caller {
  template <class Call>
  void add(Call const& call, instant until, std::uint64_t scope = 0, std::uint64_t order = 0) {
    std::size_t const number = detail::place_in<Call, notebook::calls>;
    std::vector<std::byte> bytes(types[number].size(&call));
    types[number].write(&call, bytes);
    became.push_back(call_status::not_running);
    waiting += 1;
    auto* const who = reinterpret_cast<void*>(became.size() - 1);
    delivery const how = number == 0 ? delivery::exactly_once : delivery::question;
    calls.add({how, until, order, scope, bytes.size(), {who, nullptr}}, bytes);
  }
  /// `each(number, status)`
  template <class Each>
  void take(Each each) {
    for (auto& done = calls.finished(); !done.empty(); done.pop()) {
      auto const which = reinterpret_cast<std::size_t>(done.front().what.listener.who);
      became[which] = done.front().status;
      waiting -= 1;
      if (done.front().status == call_status::done) {
        said[which] = *read_reply<notebook, note>(done.front_bytes());
      }
      each(which, done.front().status);
    }
  }

  synod::runtime::outstanding_calls calls{seconds(3)};
  std::vector<call_status> became;
  std::map<std::size_t, std::uint64_t> said;
  int waiting = 0;
};

}  // namespace

TEST_CASE("each command is executed once, whatever the network does",
          "[M14][pitfall-17][calls_forget_attempts]") {
  std::uint64_t done = 0;
  std::uint64_t unknown = 0;
  std::uint64_t const seeds = synod::test::repetitions(25);
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    INFO("seed " << seed);
    splitmix64 random{seed};
    caller program;
    bad_network log{program.calls, seed};
    instant now;
    for (int turn = 0; turn < 400 || program.waiting != 0; ++turn) {
      REQUIRE(turn < 100'000);
      if (turn < 300) {
        for (std::uint64_t n = random.below(4) * random.below(60); n != 0; --n) {
          program.add(note{program.became.size()}, now + milliseconds(200 + random.below(400)));
        }
      }
      duration const step = random.below(50) == 0 ? seconds(4) : milliseconds(random.below(20));
      now = now + step;
      log.pass(step);  // now and then longer than a session lasts
      if (random.below(20) == 0) log.end_session();
      program.calls.send(log, now);
      program.take([](std::size_t, call_status) {});
    }
    log.is_good = true;
    log.pass({});
    for (std::size_t i = 0; i < program.became.size(); ++i) {
      std::uint64_t const executed = log.count(i);
      bool right = false;  // nothing else can become of a call
      switch (program.became[i]) {
        case call_status::done: right = executed == 1, ++done; break;
        case call_status::timed_out: right = executed == 0; break;
        case call_status::unknown: right = executed <= 1, ++unknown; break;
        default: break;
      }
      if (!right) FAIL("call " << i << ": " << name_of(program.became[i]) << ", and " << executed);
    }
  }
  CHECK(done > 800 * seeds);
  CHECK(unknown > 2 * seeds);
}

TEST_CASE("what is unknown is settled before anything else is answered",
          "[calls_leave_late_copies]") {
  std::uint64_t settled = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    INFO("seed " << seed);
    caller program;
    bad_network log{program.calls, seed};
    std::map<std::size_t, std::uint64_t> seen;  // of the unknown ones, what a question showed
    std::map<std::size_t, std::size_t> asks;    // which call asks for which
    instant now;
    for (int turn = 0; turn < 400 || program.waiting != 0; ++turn) {
      REQUIRE(turn < 100'000);
      if (turn < 300) program.add(note{program.became.size()}, now + milliseconds(30));
      now = now + milliseconds(4);
      log.pass(milliseconds(4));
      program.calls.send(log, now);
      std::vector<std::size_t> lost;
      program.take([&](std::size_t which, call_status status) {
        if (status == call_status::unknown) lost.push_back(which);
        if (asks.contains(which) && status == call_status::done) {
          seen[asks[which]] = log.count(asks[which]);
        }
      });
      for (std::size_t const which : lost) {
        asks[program.became.size()] = which;
        program.add(how_often{which}, now + seconds(1));
      }
    }
    log.is_good = true;
    log.pass({});
    for (auto const& [which, count] : seen) {
      INFO("call " << which);
      REQUIRE(log.count(which) == count);
      ++settled;
    }
  }
  CHECK(settled > 25);
}

TEST_CASE("what is cancelled ends at once, and is never executed unless it is unknown") {
  std::map<call_status, int> seen;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    INFO("seed " << seed);
    splitmix64 random{seed};
    caller program;
    bad_network log{program.calls, seed};
    std::vector<std::uint64_t> scopes;
    instant now;
    for (int turn = 0; turn < 200 || program.waiting != 0; ++turn) {
      REQUIRE(turn < 100'000);
      for (int n = 0; turn < 200 && n < 3; ++n) {
        scopes.push_back(random.below(3));
        program.add(note{program.became.size()}, now + minutes(10), scopes.back());
      }
      now = now + milliseconds(4);
      log.pass(milliseconds(4));
      program.calls.send(log, now);
      program.take([](std::size_t, call_status status) { CHECK(status == call_status::done); });
      if (random.below(10) != 0) continue;
      std::uint64_t const scope = 1 + random.below(2);
      program.calls.cancel({&scope, 1});
      program.take([&](std::size_t which, call_status) { CHECK(scopes[which] == scope); });
      for (std::size_t i = 0; i < scopes.size(); ++i) {
        if (scopes[i] == scope && program.became[i] == call_status::not_running)
          FAIL(i << " waits");
      }
    }
    log.is_good = true;
    log.pass({});
    for (std::size_t i = 0; i < scopes.size(); ++i) {
      ++seen[program.became[i]];
      CHECK(log.count(i) <= (program.became[i] == call_status::cancelled ? 0u : 1u));
    }
  }
  CHECK(seen.size() == 3);
  CHECK(seen[call_status::cancelled] > 100);
  CHECK(seen[call_status::unknown] > 100);
}

TEST_CASE("calls beyond one session's window go through others") {
  caller program;
  bad_network log{program.calls, 1};
  log.is_good = true;
  for (std::uint64_t i = 0; i < 1000; ++i) program.add(note{i}, instant{} + seconds(1));
  instant now;
  for (int turn = 0; turn < 200 && program.waiting != 0; ++turn) {
    now = now + milliseconds(1);
    log.pass(milliseconds(1));
    program.calls.send(log, now);
    program.take([](std::size_t, call_status status) { CHECK(status == call_status::done); });
  }
  CHECK(program.waiting == 0);
  CHECK_FALSE(program.calls.next_deadline());
}

TEST_CASE("whoever ends tells everybody what is certain") {
  struct silence {
    void propose(ticket, payload) {}
    void query(ticket, std::span<std::byte const>) {}
  } nobody;
  caller program;
  program.add(note{0}, instant{} + seconds(1));
  program.calls.send(nobody, {});  // opens a session
  program.add(note{1}, instant{} + seconds(1));
  program.calls.end();
  program.take([](std::size_t, call_status status) { CHECK(status == call_status::not_running); });
  CHECK(program.waiting == 0);

  bad_network log{program.calls, 1};
  log.is_good = true;
  program.add(note{2}, instant{} + seconds(1));
  for (std::uint64_t i = 0; i < 5 && program.waiting != 0; ++i) {
    program.calls.send(log, instant{i});
    log.pass({});
    program.take([](std::size_t, call_status) {});
  }
  CHECK(program.became[2] == call_status::done);
  program.add(note{3}, instant{} + seconds(1));
  program.calls.send(nobody, instant{10});  // sent, and never answered
  program.calls.end();
  program.take([](std::size_t, call_status) {});
  CHECK(program.became[3] == call_status::unknown);
}

TEST_CASE("the calls of an order take effect in it, whatever the network does",
          "[orders_let_pass][rounds_overlap][answers_overtake]") {
  constexpr std::uint64_t orders = 3;
  std::map<call_status, int> seen;
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    INFO("seed " << seed);
    splitmix64 random{seed};
    caller program{synod::runtime::outstanding_calls{
                       seconds(3), milliseconds(10), {.window = 4, .pool_size = 6}},
                   {},
                   {}};
    bad_network log{program.calls, seed};
    log.keeps_prefixes = true;
    struct call {
      std::uint64_t order = 0;
      bool asks = false;
    };
    std::vector<call> calls;
    instant now;
    for (int turn = 0; turn < 200 || program.waiting != 0; ++turn) {
      REQUIRE(turn < 100'000);
      bool const asks = random.below(6) == 0;
      std::uint64_t const order = random.below(orders + 1);  // 0: none
      for (std::uint64_t n = turn < 200 ? random.below(3) * random.below(5) : 0; n != 0; --n) {
        instant const until = now + milliseconds(random.below(16) == 0 ? random.below(60) : 2000);
        std::uint64_t const scope = random.below(8);
        asks ? program.add(how_many{}, until, scope, order)
             : program.add(note{calls.size()}, until, scope, order);
        calls.push_back({order, asks});
      }
      now = now + milliseconds(6);
      log.pass(milliseconds(6));
      if (random.below(10) == 0) log.end_session();
      program.calls.send(log, now);
      if (std::uint64_t const scope = 1; random.below(20) == 0) program.calls.cancel({&scope, 1});
      program.take([&](std::size_t, call_status status) { ++seen[status]; });
    }
    log.is_good = true;
    log.pass({});

    // Where in the log each call stands: twice the commands before it, and 1 more for a command.
    std::map<std::size_t, std::uint64_t> at;
    for (std::size_t i = 0; i < log.in_turn().size(); ++i) {
      if (!at.emplace(log.in_turn()[i], 2 * i + 1).second) FAIL(log.in_turn()[i] << " twice");
    }
    std::array<std::uint64_t, orders + 1> last{};
    for (std::size_t i = 0; i < calls.size(); ++i) {
      call_status const status = program.became[i];
      if (calls[i].asks && status == call_status::done) at[i] = 2 * program.said[i];
      bool const is_right =
          status == call_status::unknown || at.contains(i) == (status == call_status::done);
      if (!is_right) FAIL("call " << i << ": " << name_of(status));
      if (calls[i].order == 0 || !at.contains(i)) continue;
      if (at[i] < last[calls[i].order]) FAIL("call " << i << " has overtaken");
      last[calls[i].order] = at[i];
    }
  }
  CAPTURE(seen[call_status::done], seen[call_status::timed_out]);
  CHECK(seen[call_status::done] > 5 * seen[call_status::timed_out]);
  for (auto const each :
       {call_status::unknown, call_status::cancelled, call_status::out_of_order}) {
    CHECK(seen[each] > 100);
  }
}

TEST_CASE("what was sent behind a call that is given up does not come before a late copy of that",
          "[orders_leave_late_copies]") {
  struct delay {
    void propose(ticket, payload entries) {
      held.assign(entries.bytes.begin(), entries.bytes.end());
    }
    void query(ticket, std::span<std::byte const>) {}
    std::vector<std::byte> held;
  } slow;
  caller program;
  bad_network log{program.calls, 1};
  log.is_good = true;
  instant now;
  auto const turn = [&](auto& to) {
    now = now + milliseconds(10);
    program.calls.send(to, now);
    log.pass({});
  };
  program.add(note{0}, instant{} + seconds(1), 0, 1);
  for (int i = 0; i < 3; ++i) turn(log);
  std::uint64_t const scope = 1;
  program.add(note{1}, instant{} + seconds(1), scope, 1);
  program.add(note{2}, instant{} + seconds(1), 0, 1);
  turn(slow);
  program.calls.disconnected();
  program.calls.cancel({&scope, 1});
  program.add(note{3}, instant{} + seconds(1), 0, 1);
  for (int i = 0; i < 2; ++i) turn(log);  // a pause, and what comes next
  log.propose({}, {slow.held, 2});
  for (int i = 0; i < 6; ++i) turn(log);
  program.take([](std::size_t, call_status) {});
  CHECK(log.in_turn() == std::vector<std::uint64_t>{0, 3});
  CHECK(program.became == std::vector{call_status::done, call_status::unknown, call_status::unknown,
                                      call_status::done});
}

TEST_CASE("an order goes on after a rest, in which some of its sessions have ended",
          "[sessions_rest_for_ever]") {
  caller program{
      synod::runtime::outstanding_calls{seconds(3), milliseconds(10), {2, 2, false}}, {}, {}};
  bad_network log{program.calls, 1};
  log.is_good = true;
  instant now;
  for (int burst = 0; burst < 4; ++burst) {
    for (int i = 0; i < 10; ++i) program.add(note{program.became.size()}, now + seconds(1), 0, 1);
    for (int turn = 0; turn < 5; ++turn) {
      program.calls.send(log, now);
      log.pass({});
    }
    program.take([](std::size_t, call_status status) { CHECK(status == call_status::done); });
    CHECK(program.waiting == 0);
    now = now + seconds(4);
    log.pass(seconds(4));
  }
  CHECK(log.in_turn().size() == 40);
  CHECK(std::is_sorted(log.in_turn().begin(), log.in_turn().end()));
}

TEST_CASE("a caller whose log is founded anew shares no numbers with who gets its session",
          "[sessions_begin_alike]") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {  // either may have the higher numbers
    caller before;
    caller after;
    before.calls = synod::runtime::outstanding_calls{seconds(3), milliseconds(100), {.seed = seed}};
    after.calls =
        synod::runtime::outstanding_calls{seconds(3), milliseconds(100), {.seed = seed + 8}};
    one_log log;
    std::uint64_t number = 0;
    auto const notes = [&](caller& who) {
      who.add(note{++number}, instant{} + seconds(1));
      log.asks = &who.calls;
      who.calls.send(log, {});
      who.take([](std::size_t, call_status status) { CHECK(status == call_status::done); });
      CHECK(who.waiting == 0);
    };
    notes(before);
    log = {};
    for (caller* const who : {&after, &after, &before, &after, &before}) notes(*who);
    CHECK(log.machine.inner().value().in_turn == std::vector<std::uint64_t>{2, 3, 4, 5, 6});
  }
}

TEST_CASE("a call with little time ends within its leeway, and those with more stay", "[service]") {
  struct silence {
    void propose(ticket, payload) {}
    void query(ticket, std::span<std::byte const>) {}
  } nobody;
  synod::runtime::outstanding_calls calls;
  instant now;
  calls.send(nobody, now);
  std::array<std::byte, 1> const bytes{};
  for (std::uint64_t const ms : {10'000u, 20u, 5u}) {
    calls.add({.how = ms == 20 ? delivery::exactly_once : delivery::question,
               .until = now + milliseconds(ms),
               .leeway = milliseconds(1)},
              bytes);
  }
  for (std::uint64_t const ms : {6u, 21u}) {
    calls.send(nobody, now);
    CHECK(calls.finished().empty());
    now = calls.next_deadline().value();
    CHECK(now == instant{} + milliseconds(ms));
    calls.send(nobody, now);
    REQUIRE(!calls.finished().empty());
    calls.finished().pop();
  }
  CHECK(calls.next_deadline() == now + milliseconds(100));
}

TEST_CASE("10,000 renewals take a few round trips", "[renewals_open_one_session]") {
  struct distant_log {
    void propose(ticket id, payload entries) {
      sent[id].assign(entries.bytes.begin(), entries.bytes.end());
    }
    void query(ticket, std::span<std::byte const>) {}

    std::map<ticket, std::vector<std::byte>> sent;
  } link;
  synod::runtime::outstanding_calls renewals;
  one_log log{&renewals, decltype(one_log::machine)::make({1024, 64, 64}).value(), {}};
  note const call;
  std::vector<std::byte> bytes(types[0].size(&call));
  types[0].write(&call, bytes);
  instant now;
  for (int i = 0; i < 10'000; ++i)
    renewals.add({.how = delivery::renewal, .until = now + seconds(10)}, bytes);

  for (int trip = 0; trip < 4; ++trip, now = now + milliseconds(40)) {
    renewals.send(link, now);
    for (auto const& [id, entries] : std::exchange(link.sent, {}))
      log.propose(id, parse_payload(entries).value());
  }
  int done = 0;
  for (auto& ended = renewals.finished(); !ended.empty(); ended.pop())
    done += ended.front().status == call_status::done ? 1 : 0;
  CHECK(done == 10'000);
  CHECK(log.machine.inner().value().in_turn.size() == 10'000);
}
