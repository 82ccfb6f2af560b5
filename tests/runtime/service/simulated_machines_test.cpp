// SPDX-License-Identifier: BSL-1.0
// The machines of examples/machines/ under their laws, and in the simulator.
#include <string>
#include <utility>
#include <variant>

#include "examples/machines/accounts.hpp"
#include "examples/machines/configuration.hpp"
#include "examples/machines/election.hpp"
#include "examples/machines/job_queue.hpp"
#include "examples/machines/lock.hpp"
#include "examples/machines/rate_limiter.hpp"
#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"

namespace {

using synod::context;
using synod::instant;

std::string any_name(synod::splitmix64& random) { return std::to_string(random.below(3)); }

bool has_mistake = false;

struct audited_bank {
  using calls = synod::calls_with_parts<deposit, transfer>;
  synod::part<accounts, synod::hidden<deposit, transfer>> bank;
  std::int64_t paid_in = 0;

  receipt apply(deposit const& d) { return paid_in += d.amount, bank.apply(d); }
  receipt apply(transfer const& t) {
    receipt const said = bank.apply(t);
    if (has_mistake && said.ok && said.left == 0) bank.state.held.erase(t.to);  // the wrong account
    return said;
  }
};

std::variant<deposit, transfer, balance_of> any_payment(synod::splitmix64& random) {
  auto const amount = static_cast<std::int64_t>(1 + random.below(8));
  switch (random.below(4)) {
    case 0: return deposit{any_name(random), amount};
    case 1: return balance_of{any_name(random)};
    default: return transfer{any_name(random), any_name(random), amount};
  }
}
bool the_sum_stands(audited_bank const& b) {
  std::int64_t sum = 0;
  for (auto const& [who, amount] : b.bank->held) {
    if (amount < 0) return false;
    sum += amount;
  }
  return sum == b.paid_in;
}

using changes_after = synod::events_after<change>;
struct finish_one {};

/// The others in one log, since the simulator is compiled anew for each machine.
struct recipes {
  using calls = synod::calls_with_parts<set, put, finish_one, may>;
  synod::part<lock> guard;
  synod::part<configuration, synod::hidden<set>> settings{{{}, {.capacity = 4}}};
  synod::part<job_queue, synod::hidden<put>> jobs;
  synod::part<election> group;
  synod::part<rate_limiter, synod::hidden<may>> limiter;
  std::uint64_t open_jobs = 0;
  instant now;
  std::optional<instant> reminder;

  std::optional<instant> next_deadline() const { return reminder; }
  void expire(instant) {
    if (!has_mistake) reminder.reset();
  }

  bool apply(context const& in, set c) {  // as somebody would who has read it
    c.if_version += settings.query(get{c.name}).version;
    return settings.apply(in, c);
  }
  void apply(put const& c) { ++open_jobs, jobs.apply(c); }
  void apply(finish_one const&) {
    if (!jobs->taken.empty() && jobs.apply(finish{jobs->taken.begin()->first})) --open_jobs;
  }
  auto apply(context const& in, may const& c) {
    now = in.now;
    reminder = now + synod::milliseconds(50);
    for (int i = 0; i < 5; ++i) (void)limiter.apply(in, c);  // so that the limit is reached
    return limiter.apply(in, c);
  }
};

std::variant<acquire, release, my_turn, set, changes_after, put, take, work, campaign, stay, resign,
             finish_one, may>
any_recipe(synod::splitmix64& random) {
  synod::duration const lifetime = synod::milliseconds(10 + random.below(500));
  std::uint64_t const token = 1 + random.below(100);
  switch (random.below(13)) {
    case 0: return acquire{lifetime};
    case 1: return release{token};
    case 2: return my_turn{token};
    case 3: return set{any_name(random), std::to_string(token), random.below(2)};
    case 4: return changes_after{random.below(3), 2};
    case 5: return put{std::to_string(token)};
    case 6: return take{lifetime};
    case 7: return work{};
    case 8: return campaign{any_name(random), lifetime};
    case 9: return stay{token};
    case 10: return resign{token};
    case 11: return finish_one{};
    default: return may{any_name(random)};
  }
}
char const* what_is_wrong(recipes const& r) {
  std::uint64_t token = 0;
  for (auto const& one : r.guard->line) {
    if (std::exchange(token, one.token) >= one.token) return "tokens do not grow";
  }
  std::uint64_t term = 0;
  for (auto const& one : r.group->candidates) {
    if (std::exchange(term, one.who.term) >= one.who.term) return "terms do not grow";
    if (one.ends < r.now) return "a silent candidate stays";
  }
  if (r.jobs->waiting.size() + r.jobs->taken.size() != r.open_jobs)
    return "a job is lost or doubled";
  if (r.jobs->next_deadline().value_or(r.now) < r.now) return "a job stays with a silent worker";
  configuration const& settings = r.settings.state;
  if (settings.all.empty() != settings.changes.kept.empty()) return "a change is not published";
  if (!settings.all.empty()) {
    change const& last = settings.changes.kept.back();
    if (settings.query(get{last.name}).value != last.value) return "the last event is not true";
  }
  for (auto const& [user, used] : r.limiter->used_up_to) {
    if (used > r.now + rate_limiter::burst) return "more than a burst is allowed";
  }
  return "";
}

}  // namespace

static_assert(!synod::detail::uses_context<audited_bank>);  // so its histories are judged

TEST_CASE("the example machines keep the laws") {
  CHECK(synod::check_laws<accounts>(any_payment, 40));
  CHECK(synod::check_laws<recipes>(any_recipe, 40));
}

TEST_CASE("the simulator finds nothing wrong with them, and says what it has not exercised") {
  auto const bank = synod::simulate<audited_bank>(10, any_payment, the_sum_stands);
  auto const others = synod::simulate<recipes>(10, any_recipe, what_is_wrong);
  CHECK(bank);
  CHECK(others);
  INFO(others);
  CHECK(bank.unexercised().empty());
  CHECK(synod::to_text(others).find("NOT EXERCISED: leader_but was never") != std::string::npos);
  CHECK(synod::to_text(others).find("::expire") == std::string::npos);  // that of every part ran
  CHECK(synod::to_text(others).find("NOT JUDGED") == std::string::npos);
}

TEST_CASE("an `expire` that ends nothing is found, and stands in the schedule") {
  has_mistake = true;
  auto const found = synod::simulate<recipes>(1, any_recipe, what_is_wrong);
  has_mistake = false;
  INFO(found);
  CHECK(found.schedule().find(": expire(") != std::string::npos);
  CHECK(found.schedule().find("expire removed nothing") != std::string::npos);
}

TEST_CASE("the simulator finds nothing wrong in more seeds", "[heavy]") {
  CHECK(synod::simulate<audited_bank>(10, any_payment, the_sum_stands, 10));
  CHECK(synod::simulate<recipes>(90, any_recipe, what_is_wrong, 10));
}

TEST_CASE("a mistake in the bank is found, and again by its seed alone", "[heavy]") {
  has_mistake = true;
  auto const found = synod::simulate<audited_bank>(200, any_payment, the_sum_stands, 5);
  std::uint64_t const seed = 5 + found.summary().runs() - 1;
  auto const again = synod::simulate<audited_bank>(1, any_payment, the_sum_stands, seed);
  has_mistake = false;
  INFO(found);
  CHECK(found.schedule().find("seed " + std::to_string(seed) + ",") != std::string::npos);
  CHECK(found.schedule().find(": transfer{") != std::string::npos);
  CHECK(again.schedule() == found.schedule());
}
