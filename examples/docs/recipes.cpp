// The snippets of docs/state-machines.md: the machines of examples/machines/, each as a service.
#include <atomic>
#include <iostream>
#include <string>
#include <thread>

#include "examples/machines/configuration.hpp"
#include "examples/machines/election.hpp"
#include "examples/machines/job_queue.hpp"
#include "examples/machines/lock.hpp"
#include "examples/machines/rate_limiter.hpp"
#include "synod/service.hpp"
#include "synod/service/event_watch.hpp"

// begin lock
void only_one_at_a_time(synod::replicated<lock>& guard) {
  auto const token = guard.call(acquire{synod::seconds(30)});
  if (!token) return;
  auto const turn = guard.within(synod::minutes(5)).call(my_turn{*token});
  if (turn.done() && *turn) {
    std::cout << "for 30 seconds at most, with token " << *token << '\n';
  }
  (void)guard.call(release{*token});  // if this fails, the lock expires
}
// end lock

// begin worker
std::atomic<bool> goes_on = true;

void worker(synod::replicated<job_queue>& jobs) {
  while (goes_on) {
    auto const there_is = jobs.within(synod::seconds(1)).call(work{});
    if (there_is.status() == synod::call_status::not_running) return;  // the service has stopped
    if (!there_is) continue;  // no job came, or nobody answers
    auto const taken = jobs.call(take{synod::minutes(1)});
    if (!taken.done() || !*taken) continue;  // others were quicker
    job const& mine = **taken;
    std::cout << "does " << mine.text << '\n';
    if (auto const said = jobs.call(finish{mine.mine}); said.done() && !*said) {
      std::cout << "took too long: somebody else does it again\n";
    }
  }
}
// end worker

// begin watch
void watch(synod::replicated<configuration>& settings) {
  setting color;
  while (goes_on) {
    auto const news = settings.within(synod::seconds(1)).call(changed{"color", color.version});
    if (news.status() == synod::call_status::not_running) return;  // the service has stopped
    if (!news) continue;
    color = *news;
    std::cout << "the color is " << color.value << " now\n";
  }
}
// end watch

// begin follow
std::uint64_t follow(synod::replicated<configuration>& settings, std::uint64_t seen) {
  synod::event_watch<change> changes{seen};
  while (true) {
    auto const next = changes.next(settings);
    if (next.status() == synod::call_status::timed_out) continue;  // nothing has changed
    if (!next) return changes.index();  // cancelled or stopped: resume here
    if (next->missed != 0) std::cout << next->missed << " changes are no longer kept\n";
    std::cout << next->event.name << " became " << next->event.value << '\n';
  }
}
// end follow

// begin limit
bool is_allowed(synod::replicated<rate_limiter>& limiter, std::string const& user) {
  auto const pause = limiter.within(synod::milliseconds(200)).call(may{user});
  if (!pause) return true;  // no response: fail open
  return *pause == synod::duration{};
}
// end limit

// begin lead
void lead_when_elected(synod::replicated<election>& group, std::string const& name) {
  while (goes_on) {
    auto const mine = group.call(campaign{name, synod::seconds(10)});
    if (mine.status() == synod::call_status::not_running) return;  // the service has stopped
    if (!mine) continue;
    std::uint64_t seen = 0;
    while (goes_on) {
      auto const stays = group.call(stay{*mine});  // at least each ten seconds
      if (!stays.done() || !*stays) break;
      auto const leader = group.within(synod::seconds(3)).call(leader_but{seen});
      if (leader) seen = leader->term;
      if (seen == *mine) std::cout << name << " leads in term " << seen << '\n';
    }
    (void)group.call(resign{*mine});  // the next one follows at once
  }
}
// end lead

int main() {
  synod::service_options const alone{.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory};
  synod::service<lock> guard{alone};
  only_one_at_a_time(guard);

  synod::service<job_queue> jobs{alone};
  synod::service<configuration> settings{alone};
  std::thread works{[&] { worker(jobs); }};
  std::thread watches{[&] { watch(settings); }};
  synod::cancellable followed{settings};
  std::thread follows{[&] { follow(followed, 0); }};
  jobs.call(put{"the dishes"}).value();
  settings.call(set{"color", "blue", 0}).value();

  synod::service<rate_limiter> limiter{alone};
  int allowed = 0;
  for (int i = 0; i < 50; ++i) allowed += is_allowed(limiter, "ann") ? 1 : 0;

  while (jobs.within(synod::milliseconds(50)).call(work{})) std::this_thread::yield();
  goes_on = false;
  followed.cancel();
  follows.join();
  works.join();
  watches.join();
  return allowed >= 10 && allowed < 50 ? 0 : 1;
}
