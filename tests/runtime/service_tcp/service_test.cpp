// SPDX-License-Identifier: BSL-1.0
#include "synod/service.hpp"

#include <array>
#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>
#include <chrono>
#include <csignal>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "synod/client.hpp"
#include "synod/service/asio.hpp"
#include "synod/text.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/time_limit.hpp"
#include "tests/support/violation.hpp"

using namespace synod;

namespace {

struct transfer {
  std::string from, to;
  std::int64_t amount = 0;
};
struct totals {};
struct sums {
  std::int64_t held = 0;
  std::uint64_t transfers = 0;
};
struct echo {
  std::string text;
  std::uint32_t times = 0;
};
struct accounts {
  using calls = synod::calls<transfer, totals, echo>;
  std::map<std::string, std::int64_t> held;
  std::uint64_t transfers = 0;

  bool apply(transfer const& t) {
    held[t.from] -= t.amount;
    held[t.to] += t.amount;
    ++transfers;
    return true;
  }
  std::string apply(echo const& e) {
    std::string all;
    for (std::uint32_t i = 0; i < e.times; ++i) all += e.text;
    return all;
  }
  sums query(totals const&) const {
    sums all{0, transfers};
    for (auto const& [who, amount] : held) all.held += amount;
    return all;
  }
};
using bank = service<accounts>;

/// Three nodes, any of which can be started again.
struct three_banks : test::three_nodes {
  std::unique_ptr<bank> start(std::size_t id) const { return std::make_unique<bank>(options(id)); }
};

service_options alone() {
  return {.id = 1,
          .peers = "1=127.0.0.1:0",
          .data = in_memory,
          .call_timeout = test::hang_guard(),
          .election_timeout = milliseconds(10),
          .events = {}};
}
/// A node that never finds a majority.
service_options lonely() {
  auto const nobody = [] { return "127.0.0.1:" + std::to_string(peers::free_port()); };
  return {.id = 1,
          .peers = "1=" + nobody() + ",2=" + nobody() + ",3=" + nobody(),
          .data = in_memory,
          .call_timeout = milliseconds(100),
          .events = {}};
}

/// A disk that fails when it is told to.
struct failing_disk : memory_disk {
  using memory_disk::memory_disk;

  std::optional<completion> poll(instant now) noexcept {
    return fails ? std::nullopt : memory_disk::poll(now);
  }
  std::optional<failed_write> failure() const noexcept {
    if (!fails) return std::nullopt;
    return failed_write{{}, {errc::write_failed, "the disk is full", 0}};
  }
  std::atomic<bool> fails{false};
};

std::string refusal_of(service_options const& o) {
  try {
    bank const started{o};
  } catch (service_error const& why) {
    return why.what();
  }
  return "it started";
}

/// What became of many transfers.
struct outcomes {
  std::atomic<std::uint64_t> done{0};
  std::atomic<std::uint64_t> unknown{0};

  template <class Reply>
  void count(Reply const& said) {
    if (said.done()) ++done;
    if (said.unknown()) ++unknown;
  }
};

}  // namespace

TEST_CASE("threads transfer money while one node after another ends and comes back") {
  three_banks const cluster;
  std::array<std::unique_ptr<bank>, 3> nodes;
  std::array<std::mutex, 3> locks;
  for (std::size_t i = 0; i < 3; ++i) nodes[i] = cluster.start(i + 1);
  client<accounts> outside{{.servers = cluster.clients, .call_timeout = test::hang_guard()}};

  outcomes all;
  std::atomic<bool> goes_on{true};
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < 4; ++i) {
    threads.emplace_back([&, i] {
      for (std::int64_t n = 1; goes_on; ++n) {
        transfer const next{std::to_string(i), std::to_string(n % 7), n};
        if (i == 3) {
          all.count(outside.call(next));
        } else {
          // Eight at a time, so that the node ends with calls under way.
          std::vector<std::future<reply<bool>>> sent;
          {
            std::lock_guard const lock(locks[i]);
            for (int k = 0; k < 8; ++k) sent.push_back(nodes[i]->submit(next));
          }
          for (auto& each : sent) all.count(each.get());
        }
      }
    });
  }
  auto const makes_progress = [&] {
    return test::eventually([&, before = all.done.load()] { return all.done > before + 200; });
  };
  for (std::size_t turn = 0; turn < 6; ++turn) {
    CHECK(makes_progress());
    std::size_t const i = turn % 3;
    std::lock_guard const lock(locks[i]);
    nodes[i].reset();
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    nodes[i] = cluster.start(i + 1);
  }
  CHECK(makes_progress());
  goes_on = false;
  for (std::thread& each : threads) each.join();

  sums const held = outside.call(totals{}).value();
  INFO(all.done << " done, " << all.unknown << " unknown, " << held.transfers << " found");
  CHECK(held.held == 0);
  CHECK(held.transfers >= all.done);
  CHECK(held.transfers <= all.done + all.unknown);
  for (auto const& node : nodes) CHECK(node->call(totals{}).value().transfers == held.transfers);
}

TEST_CASE("a node tells how it stands") {
  three_banks const cluster;
  auto const first = cluster.start(1);
  auto const second = cluster.start(2);
  CHECK(first->call(transfer{"ann", "bob", 1}).done());
  CHECK(second->call(totals{}).done());
  service_metrics a;
  service_metrics b;
  REQUIRE(test::eventually([&] {  // the leader may change at any time
    a = first->metrics();
    b = second->metrics();
    service_metrics const& leader = a.who_leads.leads ? a : b;
    return a.who_leads.leads != b.who_leads.leads && a.who_leads.leader == b.who_leads.leader &&
           a.connected == 1 && leader.applied == leader.committed && leader.counters.commands > 0;
  }));
  std::string const text = to_text(a);
  CHECK(text.find("# TYPE synod_connected_nodes gauge\nsynod_connected_nodes 1\n") !=
        std::string::npos);
  CHECK(test::eventually([&] { return first->metrics().calls == 0; }));
}

TEST_CASE("a node tells over HTTP how it stands") {
  service_options o = alone();
  o.status = "127.0.0.1:" + std::to_string(peers::free_port());
  bank only{o};
  REQUIRE(only.call(totals{}).done());
  auto const answers = [&](std::string const& path) {
    boost::asio::ip::tcp::iostream page{"127.0.0.1", o.status.substr(10)};
    page << "GET " << path << " HTTP/1.1\r\nHost: localhost\r\n\r\n" << std::flush;
    return std::string(std::istreambuf_iterator<char>(page), {});
  };
  CHECK(answers("/readyz").ends_with("\r\n\r\nok\n"));
  CHECK(answers("/metrics").find("\nsynod_leads 1\n") != std::string::npos);
}

TEST_CASE("an option that is wrong is named") {
  auto const begins = [](service_options const& o, std::string const& text) {
    std::string const why = refusal_of(o);
    INFO(why);
    CHECK(why.starts_with(text));
  };
  auto const with = [](auto change) {
    service_options o = alone();
    change(o);
    return o;
  };
  begins(with([](auto& o) { o.id = 4; }), "id: node 4 is not among the peers");
  for (char const* const peers :
       {"", "1", "one=localhost:1", "1=localhost", "1=localhost:99999", "1=a:1,", "1=a:1,1=b:2",
        "1=a:1,2=a:2,3=a:3,4=a:4,5=a:5,6=a:6,7=a:7,8=a:8"}) {
    begins(with([&](auto& o) { o.peers = peers; }), "peers: ");
  }
  begins(with([](auto& o) { o.peers = "1=192.0.2.1:1", o.trusts_network = true; }),
         "peers: cannot listen");
  begins(with([](auto& o) { o.cluster = ""; }), "cluster: ");
  begins(with([](auto& o) { o.clients = "localhost"; }), "clients: ");
  begins(with([](auto& o) { o.status = "localhost"; }), "status: ");
  begins(with([](auto& o) { o.replaces = o.id; }), "replaces: ");
  CHECK_THROWS_WITH(client<accounts>{"1=localhost:1"}, Catch::Matchers::StartsWith("servers: "));
  CHECK_THROWS_WITH(client<accounts>{"a:1 b:1"}, "servers: separate nodes by commas only");
  begins(with([](auto& o) { o.call_timeout = {}; }), "call_timeout: ");
  begins(with([](auto& o) { o.call_timeout = std::chrono::hours::max(); }), "call_timeout: ");
  begins(with([](auto& o) { o.election_timeout = std::chrono::hours(-1); }), "election_timeout: ");
  begins(with([](auto& o) { o.election_timeout = milliseconds(1); }), "election_timeout: ");
  begins(with([](auto& o) { o.max_calls = 0; }), "max_calls: ");
  begins(with([](auto& o) { o.snapshot_entries = 0; }), "snapshot_entries: ");
  begins(with([](auto& o) { o.data = "/dev/null/bank"; }), "data: ");
  begins(with([](auto& o) {
           o.data.clear();
           o.open_log = [](log_opening const&, std::string& why) { return why = "no", any_log{}; };
         }),
         "open_log: no");

  std::string const port = std::to_string(peers::free_port());
  service_options taken = alone();
  taken.peers = "1=127.0.0.1:" + port;
  bank const first{taken};
  begins(taken, "peers: cannot listen on 127.0.0.1:" + port + ": this port is in use");
  service_options clients = alone();
  clients.clients = "127.0.0.1:" + port;
  begins(clients, "clients: cannot listen on");

  auto const disk = std::make_shared<memory_disk>(1);
  service_options other = alone();
  other.data.clear();
  other.open_log = [&](log_opening const&, std::string&) { return any_log{disk}; };
  CHECK(refusal_of(other) == "it started");
  other.peers = "1=127.0.0.1:1,2=127.0.0.1:2";
  begins(other, "peers: they name nodes 1, 2; this node's log has nodes 1");
}

TEST_CASE("a node runs in memory only if that is chosen by name") {
  service_options o = alone();
  SECTION("with peers") { o = lonely(); }
  SECTION("joining") { o = lonely(), o.joins = true; }
  SECTION("alone, with clients") { o.clients = "127.0.0.1:0"; }
  CHECK(refusal_of(o) == "it started");

  o.data += "/log";
  CHECK(refusal_of(o).starts_with("data: contains a null character"));
  o.data = "";
  CHECK(refusal_of(o).starts_with(
      "data: is not set: name this node's directory, or write `.data = synod::in_memory`"));
  o.data = in_memory;
  o.open_log = [](log_opening const&, std::string&) { return any_log{}; };
  CHECK(refusal_of(o) == "open_log: cannot be combined with `data`");
}

TEST_CASE("what cannot be done says so") {
  bank one{alone()};
  CHECK(one.call(echo{"0123456789", 100'000}).value().size() == 1'000'000);
  CHECK(one.call(echo{"0123456789", 200'000}).status() == call_status::response_too_large);
  CHECK(one.call(echo{std::string(2'000'000, 'x'), 1}).status() == call_status::too_large);
  CHECK(one.metrics().who_leads.leads);
  one.stop();
  CHECK(!one.metrics().who_leads.leads);
  CHECK(one.metrics().applied != log_index{});
  CHECK(one.call(totals{}).status() == call_status::not_running);
  CHECK(one.submit(transfer{"a", "b", 1}).get().status() == call_status::not_running);
  one.stop();

  service_options few = lonely();
  few.max_calls = 2;
  bank without_majority{few};
  CHECK(test::with_enough_time(std::chrono::milliseconds(100), [&](test::time_limit limit) {
    auto first = without_majority.within(limit.span).submit(transfer{"a", "b", 1});
    auto second = without_majority.within(limit.span).submit(totals{});
    call_status const third = without_majority.call(totals{}).status();
    CHECK(first.get().status() == call_status::timed_out);
    CHECK(second.get().status() == call_status::timed_out);
    return third == call_status::overloaded;
  }));
  CHECK(without_majority.call(totals{}).status() == call_status::timed_out);
}

TEST_CASE("calls that wait take 64 MiB at most") {
  service_options o = lonely();
  o.call_timeout = minutes(1);
  bank without_majority{o};
  echo const large{std::string(1'000'000, 'x'), 1};
  for (int i = 0; i < 68; ++i) without_majority.submit(large, [](reply<std::string> const&) {});
  CHECK(without_majority.call(large).status() == call_status::overloaded);
}

TEST_CASE("an exception that leaves a callback in the thread of the service ends the program") {
  int status = 0;
  std::string const said = test::printed_by(
      [] {
        std::signal(SIGABRT, SIG_DFL);  // not for Catch2 to report
        bank one{alone()};
        one.submit(totals{}, [](reply<sums> const&) { throw std::domain_error("of a callback"); });
        std::this_thread::sleep_for(test::hang_guard());
      },
      status);
  CHECK(status != 0);
  CHECK(said.find("of a callback") != std::string::npos);
}

TEST_CASE("a stop runs every callback and frees the log, and then passes on the first exception") {
  boost::asio::io_context loop;
  auto const disk = std::make_shared<failing_disk>(1);
  service_options o = alone();
  o.data.clear();
  o.open_log = [&](log_opening const&, std::string&) { return any_log{disk}; };
  bank one{loop, o};
  int told = 0;
  for (int i = 0; i < 3; ++i) {
    one.submit(totals{},
               [&](reply<sums> const&) { throw std::domain_error(std::to_string(++told)); });
  }
  CHECK_THROWS_WITH(one.stop(), "1");
  CHECK(told == 3);
  CHECK(disk.use_count() == 1);
}

TEST_CASE("a disk that fails ends the service, which says why") {
  auto const disk = std::make_shared<failing_disk>(1);
  service_options o = alone();
  o.data.clear();
  o.open_log = [&](log_opening const&, std::string&) { return any_log{disk}; };
  bank one{o};
  CHECK(one.call(transfer{"a", "b", 1}).done());
  CHECK(one.failure().empty());
  disk->fails = true;
  CHECK_FALSE(one.call(transfer{"a", "b", 1}).done());
  CHECK(one.failure() == "the disk is full");
  CHECK(one.call(totals{}).status() == call_status::not_running);
}

TEST_CASE("a callback that would wait for itself ends the program, and says so") {
  CHECK(test::violation_of([] {
          bank one{alone()};
          one.submit(totals{}, [&](reply<sums> const&) { (void)one.call(totals{}); });
          std::this_thread::sleep_for(test::hang_guard());
        }) == "call: would deadlock on the event loop's thread; use submit there");
  CHECK(test::violation_of([] {
          auto one = std::make_unique<bank>(alone());
          one->submit(totals{}, [&](reply<sums> const&) { one.reset(); });
          std::this_thread::sleep_for(test::hang_guard());
        }) == "service: destroying it from its own callback would deadlock");
}

TEST_CASE("a callback that waits for a future ends the program, unless the future is ready") {
  for (bool const takes_reply : {false, true}) {
    CHECK(test::violation_of([takes_reply] {
            bank one{alone()};
            one.submit(totals{}, [&](reply<sums> const&) {
              auto later = one.submit(totals{});
              takes_reply ? void(later.get()) : later.wait();
            });
            std::this_thread::sleep_for(test::hang_guard());
          }).starts_with("submit: waiting for this future would deadlock"));
  }

  bank one{alone()};
  decltype(one.submit(totals{})) for_loop, for_caller;
  std::promise<bool> in_loop;
  std::promise<void> submitted;
  one.submit(totals{}, [&](reply<sums> const&) {
    for_loop = one.submit(totals{});
    for_caller = one.submit(totals{});
    submitted.set_value();
  });
  submitted.get_future().wait();
  CHECK(for_caller.get().done());
  for_loop.wait();
  one.submit(totals{}, [&](reply<sums> const&) { in_loop.set_value(for_loop.get().done()); });
  CHECK(in_loop.get_future().get());
}

TEST_CASE("a service that ends with calls under way tells everybody") {
  std::atomic<int> told{0};
  {
    service_options o = lonely();
    o.call_timeout = minutes(1);
    bank one{o};
    for (int i = 0; i < 200; ++i) {
      one.submit(transfer{"a", "b", 1}, [&](reply<bool> said) { told += said.not_done() ? 1 : 0; });
      one.submit(totals{}, [&](reply<sums> const& said) { told += said.not_done() ? 1 : 0; });
    }
  }
  CHECK(told == 400);
}

#ifdef BOOST_ASIO_HAS_CO_AWAIT  // not by every compiler
TEST_CASE("in a loop of the caller's: coroutines") {
  boost::asio::io_context loop;
  bank one{loop, alone()};
  bool is_awaited = false;
  boost::asio::co_spawn(
      loop,
      [&]() -> boost::asio::awaitable<void> {
        transfer const next{"a", "b", 5};
        reply<bool> const paid = co_await one.submit(next, boost::asio::use_awaitable);
        totals const all;
        reply<sums> const held = co_await one.submit(all, boost::asio::use_awaitable);
        is_awaited = paid.done() && held->transfers == 1;
      },
      boost::asio::detached);
  CHECK(peers::until(loop, [&] { return is_awaited; }));
}
#endif

TEST_CASE("in a loop of the caller's: callbacks and futures") {
  boost::asio::io_context loop;
  auto one = std::make_unique<bank>(loop, alone());
  bool is_paid = false;
  one->submit(transfer{"a", "b", 5}, [&](reply<bool> said) { is_paid = said.done(); });
  CHECK(peers::until(loop, [&] { return is_paid; }));

  boost::asio::io_context other;  // a handler is called by its own executor
  bool is_called = false;
  one->submit(totals{}, boost::asio::bind_executor(other.get_executor(), [&](reply<sums> said) {
                is_called = said->transfers == 1;
              }));
  auto future = one->submit(transfer{"a", "b", 5}, boost::asio::use_future);
  CHECK(peers::until(
      loop, [&] { return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
  CHECK_FALSE(is_called);
  CHECK(peers::until(other, [&] { return is_called; }));

  // Whoever is told may end the service; the others are told all the same.
  int told = 0;
  one->submit(totals{}, [&](reply<sums> const&) { ++told, one.reset(); });
  for (int i = 0; i < 10; ++i) one->submit(totals{}, [&](reply<sums> const&) { ++told; });
  CHECK(peers::until(loop, [&] { return told == 11; }));
  CHECK(one == nullptr);
}

namespace {

// As bytes, each `note` is a `transfer` that can be read.
struct note {
  std::vector<char> title, text;
  double weight = 0;
};
struct notes {
  using calls = synod::calls<note>;
  bool apply(note const&) { return true; }
};
// A later program: a member more, and more calls than a hello has room for.
struct explained_transfer {
  std::string from, to;
  std::int64_t amount = 0;
  std::string reason;
};
template <int>
struct wide_question {
  std::int64_t a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p;
};
struct later_accounts {
  using calls =
      synod::calls<explained_transfer, retired, retired, wide_question<1>, wide_question<2>,
                   wide_question<3>, wide_question<4>, wide_question<5>, wide_question<6>>;
  bool apply(explained_transfer const&) { return true; }
  template <int N>
  int query(wide_question<N> const&) const {
    return N;
  }
};

}  // namespace

TEST_CASE("a client of another machine is refused, one of a later program is not",
          "[clients_of_any_machine]") {
  three_banks const cluster;
  service_options o = cluster.options(1);
  o.peers = "1=127.0.0.1:0";
  bank one{o};
  CHECK(client<later_accounts>{o.clients}.call(explained_transfer{"a", "b", 5, {}}).done());

  client_options other{.servers = o.clients, .call_timeout = test::hang_guard()};
  std::atomic<bool> was_refused{false};
  other.events = [&](std::string_view what) {
    if (what.find("another machine: ") != what.npos && what.find("call 0") != what.npos)
      was_refused = true;
  };
  client<notes> stranger{other};
  CHECK(stranger.call(note{{'a'}, {'b'}, 1.5}).status() == call_status::not_understood);
  CHECK(test::eventually([&] { return was_refused.load(); }));
  CHECK(one.call(totals{})->transfers == 1);
}

TEST_CASE("clients from outside: strangers are turned away, and nobody else notices") {
  using runtime::frame_kind;
  three_banks const cluster;
  service_options o = cluster.options(1);
  o.peers = "1=127.0.0.1:0";
  bank one{o};
  client<accounts> asks{o.clients};
  CHECK(asks.call(transfer{"a", "b", 5}).done());
  client_options red{.servers = o.clients, .cluster = "red", .call_timeout = test::hang_guard()};
  std::atomic<bool> was_refused{false};
  red.events = [&](std::string_view what) {
    if (what.find("another cluster (red instead of synod)") != what.npos) was_refused = true;
  };
  {
    client<accounts> stranger{red};
    CHECK(stranger.call(totals{}).status() == call_status::permission_denied);
    CHECK(test::eventually([&] { return was_refused.load(); }));
  }

  boost::asio::io_context loop;
  auto const port = adapters::parse_peer_address(o.clients)->port;
  splitmix64 random{1};
  auto const closes = [&](peers::stranger& who) {
    return peers::until(loop, [&] { return who.is_closed(); });
  };
  for (int i = 0; i < 50; ++i) {  // noise
    std::vector<std::byte> noise(1 + random.below(200));
    for (std::byte& each : noise) each = static_cast<std::byte>(random());
    peers::stranger who{loop, port};
    who.say(noise);
    CHECK(closes(who));
  }
  auto const hears = [&](peers::stranger& who, synod::runtime::frame_kind expected) {
    return peers::until(loop, [&] {
      who.is_closed();
      while (true) {
        auto const next = runtime::scan_frame(who.heard, runtime::max_hello_bytes);
        if (!next || next->size == 0) return false;
        synod::runtime::frame_kind const kind = next->kind;
        who.heard.erase(who.heard.begin(),
                        who.heard.begin() + static_cast<std::ptrdiff_t>(next->size));
        if (kind == expected) return true;
      }
    });
  };
  auto const hello = [&](peers::stranger& who) {
    adapters::peer_identity self;
    self.cluster = "synod";
    who.say(synod::runtime::frame_kind::hello, adapters::peer_hello{protocol_version, self, {}});
    CHECK(hears(who, synod::runtime::frame_kind::ready));
  };
  auto const say = [&](peers::stranger& who, forwarded_request what,
                       std::vector<std::byte> const& beside) {
    adapters::byte_buffer out;
    runtime::append_frame(out, synod::runtime::frame_kind::forwarded, beside, what);
    who.say(out.bytes());
  };
  forwarded_request proposal;
  proposal.entries = 1;
  std::vector<std::byte> time(64);  // only a leader tells the time
  time.resize(machine::encode_command(machine::session_advance{instant{1u << 31}}, time).value());
  std::vector<std::byte> entry(framed_bytes(time.size()));
  frame_entry(time, entry.data());
  for (auto const& beside : {entry, std::vector<std::byte>(3), std::vector<std::byte>{}}) {
    peers::stranger who{loop, port};
    hello(who);
    say(who, proposal, beside);
    CHECK(closes(who));
  }
  {  // entries and questions that no machine knows are answered, and change nothing
    peers::stranger who{loop, port};
    hello(who);
    std::vector<std::byte> junk(framed_bytes(9));
    std::vector<std::byte> const content(9, std::byte{1});
    frame_entry(content, junk.data());
    say(who, proposal, junk);
    CHECK(hears(who, synod::runtime::frame_kind::forwarded));
    proposal.type = forwarded_type::query;
    say(who, proposal, junk);
    CHECK(hears(who, synod::runtime::frame_kind::forwarded));
  }
  CHECK(asks.call(totals{})->transfers == 1);
  for (std::size_t const missing : {1u, 0u}) {  // a request is executed only when it is whole
    std::uint64_t const before = one.metrics().counters.commands;
    proposal.type = forwarded_type::propose;
    adapters::byte_buffer out;
    runtime::append_frame(out, synod::runtime::frame_kind::forwarded,
                          machine::framed_command(machine::session_open{seconds(1)}), proposal);
    {
      peers::stranger who{loop, port};
      hello(who);
      who.say(out.bytes().first(out.size() - missing));
      if (missing == 0) CHECK(hears(who, synod::runtime::frame_kind::forwarded));
    }
    for (int i = 0; i < 2; ++i) CHECK(asks.call(totals{}).done());  // `metrics` lag by a turn
    CHECK(one.metrics().counters.commands == before + 1 - missing);
  }

  one.stop();
  client_options quick{.servers = o.clients, .call_timeout = milliseconds(200)};
  CHECK(client<accounts>{quick}.call(totals{}).status() == call_status::timed_out);
}

TEST_CASE("a client that was at rest keeps its connection") {
  service_options o{.id = 1, .peers = "1=127.0.0.1:0", .data = in_memory, .events = {}};
  o.clients = "127.0.0.1:" + std::to_string(peers::free_port());
  bank const one{o};
  std::mutex mutex;
  std::vector<std::string> said;
  client_options chosen{.servers = o.clients};
  chosen.events = [&](std::string_view event) {
    std::lock_guard const lock(mutex);
    said.emplace_back(event);
  };
  client<accounts> asks{chosen};
  CHECK(asks.call(totals{}).done());
  std::this_thread::sleep_for(std::chrono::milliseconds(3200));  // longer than it waits for answers
  CHECK(asks.call(totals{}).done());
  CHECK(asks.call(totals{}).done());
  std::lock_guard const lock(mutex);
  CHECK(said.empty());
}

TEST_CASE("new nodes, of which one has a wrong list: the others found the service") {
  three_banks cluster;
  cluster.election_timeout = milliseconds(500);  // there is a leader when the third asks
  service_options wrong = cluster.options(3);
  wrong.peers =
      wrong.peers.substr(0, wrong.peers.find(",2=")) + wrong.peers.substr(wrong.peers.find(",3="));
  bank const third{wrong};
  auto const first = cluster.start(1);
  auto const second = cluster.start(2);
  CHECK(first->call(transfer{"ann", "bob", 1}).done());
  CHECK(first->failure().empty());
  CHECK(test::eventually([&] { return !third.failure().empty(); }));
  CHECK(third.failure().find("given the nodes 1, 3; the cluster was bootstrapped with 1, 2, 3") !=
        std::string::npos);
}

TEST_CASE("a new node with another list of nodes stops, and the others go on", "[service]") {
  three_banks const cluster;
  auto const first = cluster.start(1);
  auto const second = cluster.start(2);
  CHECK(first->call(transfer{"ann", "bob", 1}).done());

  service_options wrong = cluster.options(3);
  wrong.peers += ",4=127.0.0.1:" + std::to_string(peers::free_port()) + ",5=127.0.0.1:1";
  bank const third{wrong};
  CHECK(test::eventually([&] { return !third.failure().empty(); }));
  CHECK(third.failure().find("1, 2, 3") != std::string::npos);
  CHECK(second->call(transfer{"ann", "bob", 1}).done());
  CHECK(first->failure().empty());
}
