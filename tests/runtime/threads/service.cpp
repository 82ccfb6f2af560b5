// SPDX-License-Identifier: BSL-1.0
// A service under a sanitizer: what bad input gets, calls that are cancelled, and three processes
// that are killed while threads transfer money. One machine for all, so that one node is compiled.
#include "synod/service.hpp"

#include <spawn.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <source_location>
#include <string>
#include <thread>
#include <vector>

#include "synod/client.hpp"
#include "synod/service/asio.hpp"
#include "synod/service/event_watch.hpp"
#include "tests/support/free_port.hpp"

namespace {

using synod::call_status;
using synod::milliseconds;
using synod::minutes;
using synod::service_options;

struct transfer {
  std::uint32_t from = 0, to = 0;
  std::int64_t amount = 0;
  std::string note{};
};
struct balances {};
using transfers_after = synod::events_after<transfer>;
using amounts = std::array<std::int64_t, 4>;

struct ledger {
  using calls = synod::calls<transfer, balances, transfers_after>;
  amounts held{};
  synod::event_history<transfer> made{.capacity = 1'000'000};

  void apply(transfer const& t) {
    held[t.from] -= t.amount;
    held[t.to] += t.amount;
    made.publish(t);
  }
  amounts query(balances const&) const { return held; }
  auto query(transfers_after const& e) const { return made.query(e); }
};
// As a part, so that parts meet clients, disks and kills too.
struct accounts {
  using calls = synod::calls_with_parts<>;
  synod::part<ledger> books;
};
using bank = synod::service<accounts>;
constexpr transfers_after never{~std::uint64_t{0}};

struct audit {};
struct newer_accounts {
  using calls = synod::calls<audit>;
  void apply(audit const&) {}
};

std::atomic<int> failures{0};
bool check(bool holds, std::source_location at = std::source_location::current()) {
  if (!holds)
    std::fprintf(stderr, "FAILED: line %u\n", static_cast<unsigned>(at.line())), ++failures;
  return holds;
}

void sleep_ms(std::uint64_t n) { std::this_thread::sleep_for(std::chrono::milliseconds(n)); }
std::string free_address() { return "127.0.0.1:" + std::to_string(synod::test::free_port()); }

/// `each(0)` to `each(3)` in threads, and `meanwhile` in this one.
void in_four_threads(std::function<void(std::uint32_t)> const& each,
                     std::function<void()> const& meanwhile) {
  std::array<std::thread, 4> threads;
  for (std::uint32_t i = 0; i < 4; ++i) threads[i] = std::thread([&each, i] { each(i); });
  meanwhile();
  for (std::thread& one : threads) one.join();
}

service_options alone() {
  return {.id = 1,
          .peers = "1=127.0.0.1:0",
          .data = synod::in_memory,
          .call_timeout = minutes(1),
          .election_timeout = milliseconds(50),
          .events = {}};
}
std::string refusal_of(service_options const& options) try {
  bank const started{options};
  return "";
} catch (synod::service_error const& why) {
  return why.what();
}

void bad_clients() {
  std::uint16_t const port = synod::test::free_port();
  service_options o = alone();
  o.clients = "127.0.0.1:" + std::to_string(port);
  bank one{o};
  check(refusal_of(o).starts_with("clients: cannot listen"));
  check(refusal_of({.id = 1, .peers = "1=" + o.clients, .data = synod::in_memory, .events = {}})
            .starts_with("peers: cannot listen"));
  check(synod::client<newer_accounts>{o.clients}.call(audit{}).status() ==
        call_status::not_understood);
  synod::client<accounts> outside{{.servers = o.clients, .events = {}}};
  check(outside.call(transfer{0, 1, 1, std::string(2 << 20, 'x')}).status() ==
        call_status::too_large);

  boost::asio::io_context loop;
  boost::asio::ip::tcp::socket half{loop};
  half.connect({boost::asio::ip::address_v4::loopback(), port});
  synod::adapters::byte_buffer frame;
  synod::runtime::append_frame(frame, synod::runtime::frame_kind::hello, {},
                               synod::adapters::peer_hello{});
  half.write_some(boost::asio::buffer(frame.bytes().data(), frame.size() / 2));
  check(outside.call(transfer{0, 1, 5}).done());
  half.close();
  check(outside.call(balances{}).value() == amounts{-5, 5, 0, 0});

  one.stop();  // all servers are gone
  check(outside.within(milliseconds(100)).call(balances{}).status() == call_status::timed_out);
}

void bad_disks(std::string const& directory) {
  service_options o = alone();
  o.data = directory + "/with/parents/";
  {
    bank one{o};
    check(one.call(transfer{0, 1, 5}).done());
    check(refusal_of(o).starts_with("data: "));  // in use
    check(std::filesystem::status(o.data).permissions() == std::filesystem::perms::owner_all);

    // As a full disk: the system refuses every write to a file.
    std::signal(SIGXFSZ, SIG_IGN);
    rlimit before{};
    getrlimit(RLIMIT_FSIZE, &before);
    rlimit const none{0, before.rlim_max};
    setrlimit(RLIMIT_FSIZE, &none);
    bool const is_done = one.call(transfer{0, 1, 5}).done();
    setrlimit(RLIMIT_FSIZE, &before);
    check(!is_done);
    check(!one.failure().empty());
    check(one.call(balances{}).status() == call_status::not_running);
  }
  check(bank{o}.call(balances{}).value() == amounts{-5, 5, 0, 0});
  o.cluster = "another";
  check(refusal_of(o).starts_with("data: "));
}

void callbacks_that_throw() {
  boost::asio::io_context loop;
  bank one{loop, alone()};
  for (int i = 0; i < 10; ++i) {
    one.submit(transfer{0, 1, 1}, [](synod::reply<void>) { throw std::domain_error("thrown"); });
  }
  for (int caught = 0; caught < 10;) {
    try {
      loop.run_for(std::chrono::seconds(30));
      return void(check(caught == 10));
    } catch (std::domain_error const&) {
      ++caught;
    }
  }
}

void ends_with_calls_under_way() {
  std::atomic<int> waiting{0};
  std::atomic<int> done{0};
  auto const submit_some = [&](bank& to) {
    waiting += 2;
    to.submit(transfer{0, 1, 1}, [&](synod::reply<void>) { --waiting; });
    to.submit(never, [&](auto const& said) { check(said.not_done()), --waiting; });
  };
  {
    bank destroyed{alone()};
    check(destroyed.call(transfer{}).done());
    for (int i = 0; i < 100; ++i) submit_some(destroyed);
  }
  check(waiting == 0);

  bank one{alone()};
  in_four_threads(
      [&](std::uint32_t) {
        for (; one.call(transfer{}).status() != call_status::not_running; ++done) submit_some(one);
        submit_some(one);
        one.stop();
      },
      [&] {
        while (done < 50 || one.metrics().calls == 0) sleep_ms(1);
        one.stop();
      });
  check(waiting == 0);
}

void cancelled_calls() {
  bank one{alone()};
  synod::cancellable others{one};
  auto waits = others.submit(never);
  std::atomic<std::int64_t> done{0};
  std::atomic<std::int64_t> unknown{0};
  for (std::uint64_t round = 0; round < 30 && failures == 0; ++round) {
    synod::cancellable mine{one};
    in_four_threads(
        [&](std::uint32_t i) {
          if (i == 0) {
            check(mine.call(never).status() == call_status::cancelled);
          }
          while (true) {
            auto const said = mine.call(transfer{0, 1, 1});
            if (said.not_done()) return void(check(said.status() == call_status::cancelled));
            ++(said.done() ? done : unknown);
          }
        },
        [&, before = done.load()] {
          while (round == 1 && done == before && failures == 0) sleep_ms(1);
          sleep_ms(round), mine.cancel();
        });
  }
  std::int64_t const found = one.call(balances{}).value()[1];
  check(done > 0 && done <= found && found <= done + unknown);
  check(waits.wait_for(std::chrono::seconds(0)) == std::future_status::timeout);
  one.submit(balances{}, [&](auto const&) { others.cancel(); });
  check(waits.get().status() == call_status::cancelled);
}

/// Coroutines in loops of their own, which still wait when the service stops.
void awaited_calls() {
#ifdef BOOST_ASIO_HAS_CO_AWAIT  // not by every compiler
  bank one{alone()};
  std::atomic<int> paid{0};
  std::atomic<int> ended{0};
  auto const pays = [&]() -> boost::asio::awaitable<void> {
    transfer const some{0, 1, 1};
    for (int i = 0; i < 50; ++i, ++paid) {
      auto const said = co_await one.submit(some, boost::asio::use_awaitable);
      check(said.done());
    }
    auto const said = co_await one.submit(never, boost::asio::use_awaitable);
    ended += said.not_done() ? 1 : 0;
  };
  in_four_threads(
      [&](std::uint32_t) {
        boost::asio::io_context loop;
        boost::asio::co_spawn(loop, pays, boost::asio::detached);
        loop.run();
      },
      [&] {
        while (paid < 200) sleep_ms(1);
        check(one.call(balances{}).value()[1] == 200);
        one.stop();
      });
  check(ended == 4);
#endif
}

/// ID PEERS DIRECTORY CLIENTS, until it is killed.
int serve(char** words) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  bank const node{{.id = std::stoull(words[1]),
                   .peers = words[2],
                   .data = words[3],
                   .clients = words[4],
                   .election_timeout = milliseconds(300),
                   .snapshot_entries = 100,
                   .events = {}}};
  while (node.failure().empty()) sleep_ms(100);
  return std::fprintf(stderr, "%s\n", node.failure().c_str()), 1;
}

void killed_at_random(char* program, std::string const& directory) {
  std::string peers = "1=" + free_address() + ",2=" + free_address() + ",3=" + free_address();
  std::array<std::string, 3> clients{free_address(), free_address(), free_address()};
  std::array<pid_t, 3> nodes{};
  auto const start = [&](std::size_t i) {
    std::string id = std::to_string(i + 1);
    std::string data = directory + "/" + id;
    std::array<char*, 6> const words{program,     id.data(),         peers.data(),
                                     data.data(), clients[i].data(), nullptr};
    if (!check(posix_spawn(&nodes[i], program, nullptr, nullptr, words.data(), environ) == 0))
      std::abort();
  };
  auto const end = [&](std::size_t i) {
    int how = 0;
    kill(nodes[i], SIGKILL);
    waitpid(nodes[i], &how, 0);
    check(WIFSIGNALED(how) && WTERMSIG(how) == SIGKILL);  // not by itself, or by a sanitizer
  };
  for (std::size_t i = 0; i < 3; ++i) start(i);
  synod::client<accounts> outside{{.servers = clients[0] + "," + clients[1] + "," + clients[2],
                                   .call_timeout = minutes(1),
                                   .events = {}}};

  // Each thread pays 1, 2, 3 ... to the next, so the watch can tell what is lost or doubled.
  synod::event_watch<transfer> watch;
  amounts seen{};
  auto const see = [&](std::uint64_t up_to) {
    while (watch.index() < up_to && failures == 0) {
      auto const next = watch.next(outside);
      check(next && next->missed == 0 && next->event.amount == ++seen[next->event.from]);
    }
  };
  amounts paid{};
  std::atomic<std::uint64_t> done{0};
  std::atomic<bool> goes_on{true};
  in_four_threads(
      [&](std::uint32_t i) {
        while (goes_on && check(outside.call(transfer{i, (i + 1) % 4, ++paid[i]}).done())) ++done;
      },
      [&] {
        synod::splitmix64 random{synod::adapters::random_bits()};
        for (std::string const& each : clients) {  // all have founded the service
          check(synod::client<accounts>{{.servers = each, .call_timeout = minutes(1), .events = {}}}
                    .call(balances{})
                    .done());
        }
        for (int round = 0; round < 6; ++round) {
          see(done + 20 + random.below(50));
          std::size_t const victim = random.below(3);
          end(victim);
          see(done + 20 + random.below(50));
          start(victim);
        }
        for (std::size_t i = 0; i < 3; ++i) end(i);
        for (std::size_t i = 0; i < 3; ++i) start(i);
        see(done + 20);
        goes_on = false;
      });
  see(done);
  check(seen == paid);
  amounts expected{};
  for (std::size_t i = 0; i < 4; ++i) {
    expected[i] -= paid[i] * (paid[i] + 1) / 2;
    expected[(i + 1) % 4] += paid[i] * (paid[i] + 1) / 2;
  }
  check(outside.call(balances{}).value() == expected);
  for (std::size_t i = 0; i < 3; ++i) end(i);
  std::printf("%s transfers\n", std::to_string(done).c_str());
}

}  // namespace

int main(int count, char** words) {
  if (count == 5) return serve(words);
  std::string directory = std::filesystem::temp_directory_path() / "synod-threads-XXXXXX";
  if (mkdtemp(directory.data()) == nullptr) return 1;
  bad_clients();
  bad_disks(directory);
  callbacks_that_throw();
  ends_with_calls_under_way();
  cancelled_calls();
  awaited_calls();
  killed_at_random(words[0], directory);
  std::filesystem::remove_all(directory);
  return failures == 0 ? 0 : 1;
}
