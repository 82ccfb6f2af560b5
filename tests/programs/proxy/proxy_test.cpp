// SPDX-License-Identifier: BSL-1.0
// The whole proxy on loopback, before servers that are killed, frozen and restarted.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/read.hpp>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "apps/proxy/load.hpp"
#include "apps/proxy/proxy.hpp"
#include "apps/proxy/status.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/worker.hpp"

namespace {

using namespace synod_proxy;
using namespace std::chrono_literals;
using synod::test::eventually;
using synod::test::free_port;

proxy_options before(std::vector<std::uint16_t> const& ports) {
  proxy_options o;
  o.listen.port = 0;
  for (std::uint16_t const port : ports) o.backends.push_back({"127.0.0.1", port});
  return o;
}

/// In a thread of its own, until it is destroyed.
struct running_proxy {
  explicit running_proxy(proxy_options const& options)
      : policies(options), all(loop, options, policies), thread([this] { loop.run(); }) {}
  ~running_proxy() {
    asio::post(loop, [this] { all.stop(); });
    thread.join();
  }
  template <class Read>
  auto ask(Read read) {
    std::promise<decltype(read(all))> answer;
    asio::post(loop, [&] { answer.set_value(read(all)); });
    return answer.get_future().get();
  }

  shared_policies policies;
  asio::io_context loop{1};
  proxy all;
  std::thread thread;
};

/// A connection to the proxy.
struct visitor {
  explicit visitor(std::uint16_t port) : socket(loop) {
    socket.connect({asio::ip::address_v4::loopback(), port});
  }
  void say(std::string const& text) { asio::write(socket, asio::buffer(text)); }
  std::string all() {
    std::string text;
    error_code ended;
    asio::read(socket, asio::dynamic_buffer(text), ended);
    return text;
  }
  asio::io_context loop;
  tcp::socket socket;
};
std::string ask(std::uint16_t port, std::string const& text) {
  visitor one{port};
  one.say(text);
  return one.all();
}

/// It says that the connection ends. Otherwise the next request races with that end, and may fail.
std::string last_response(std::string const& status, std::size_t length, std::string const& body) {
  return "HTTP/1.1 " + status +
         "\r\nConnection: close\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n" + body;
}
std::string const last_ok = last_response("200 OK", 2, "ok");

/// A server that says the same to everybody who has said something, and ends the connection. With
/// nothing to say it may also let them wait.
class blunt_server {
 public:
  explicit blunt_server(std::string answer, bool lets_wait = false)
      : acceptor_(loop_, {asio::ip::address_v4::loopback(), 0}), answer_(std::move(answer)) {
    port = acceptor_.local_endpoint().port();
    thread_ = std::thread([this, lets_wait] {
      std::vector<tcp::socket> waiting;
      while (true) {
        tcp::socket one{loop_};
        error_code wrong;
        acceptor_.accept(one, wrong);
        char some[4096];
        std::size_t const count = wrong ? 0 : one.read_some(asio::buffer(some), wrong);
        if (std::string_view{some, count} == "end") return;
        if (count == 0) continue;
        ++asked;
        asio::write(one, asio::buffer(answer_), wrong);
        if (lets_wait) waiting.push_back(std::move(one));
      }
    });
  }
  ~blunt_server() {
    visitor{port}.say("end");
    thread_.join();
  }
  std::uint16_t port;
  std::atomic<int> asked{0};

 private:
  asio::io_context loop_;
  tcp::acceptor acceptor_;
  std::string answer_;
  std::thread thread_;
};

/// A server in a process of its own.
struct server_process {
  explicit server_process(std::uint16_t its_port, std::chrono::milliseconds its_delay = 1ms)
      : port(its_port), delay(its_delay) {
    start();
  }
  ~server_process() { end(); }
  server_process(server_process const&) = delete;

  /// Returns once it listens.
  void start() {
    pid = synod::test::start_worker("worker: a backend of the proxy",
                                    std::to_string(port) + " " + std::to_string(delay.count()));
    wait_until_it_listens();
  }
  void wait_until_it_listens() const {
    asio::io_context loop;
    REQUIRE(synod::test::eventually([&] {
      error_code refused;
      tcp::socket{loop}.connect({asio::ip::address_v4::loopback(), port}, refused);
      return !refused;
    }));
  }
  void end() {
    if (pid <= 0) return;
    kill(pid, SIGKILL);
    waitpid(pid, nullptr, 0);
    pid = 0;
  }
  std::uint16_t port;
  std::chrono::milliseconds delay;
  pid_t pid = 0;
};

std::string const get = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
std::string const post =
    "POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 2\r\n\r\nhi";

}  // namespace

TEST_CASE("worker: a backend of the proxy", "[.]") {
  std::string const word = synod::test::worker_word();
  if (word.empty()) return;
  auto const port = static_cast<std::uint16_t>(std::stoul(word));
  std::chrono::milliseconds const delay{std::stol(word.substr(word.find(' ')))};
  asio::io_context loop;
  demo_server const one{loop, "here", {delay}, port};
  loop.run();
}

TEST_CASE("servers are killed, frozen and restarted under load, and no client sees an error") {
  server_process first{free_port()};
  server_process second{free_port()};
  server_process third{free_port()};
  for (policy const by : {policy::least_request, policy::round_robin}) {
    proxy_options options = before({first.port, second.port, third.port});
    options.by = by;
    options.attempt_timeout_ms = 1000;
    options.eject_for_ms = 200;
    running_proxy one{options};

    asio::io_context loop;
    load_report report;
    // Returns with requests in flight.
    auto const serve = [&] {
      for (std::uint64_t const end = report.requests + 300; report.requests < end;) {
        if (loop.run_one() != 0) continue;
        loop.restart();
        send_load(loop, one.all.port(), 20, std::chrono::steady_clock::now() + 200ms, report);
      }
    };
    auto const recovers = [&](std::uint32_t which) {
      return eventually([&] {
        serve();
        return !one.ask([&](proxy& all) { return all.behind.is_ejected(which); });
      });
    };
    serve();
    first.end();
    serve();
    first.start();
    CHECK(recovers(0));
    kill(second.pid, SIGSTOP);
    serve();
    loop.run();  // the attempts at the frozen server time out
    kill(second.pid, SIGCONT);
    CHECK(recovers(1));
    third.end();
    third.start();
    serve();
    loop.run();
    CHECK(report.errors == 0);
    CHECK(one.ask([](proxy& all) { return all.told.retries; }) > 0);
  }
}

TEST_CASE("one living server of three is enough, also where it is an ejected one") {
  server_process first{free_port(), 0ms};
  server_process second{free_port(), 0ms};
  second.end();
  proxy_options options = before({first.port, second.port, free_port()});
  options.by = policy::round_robin;
  running_proxy one{options};
  auto const errors_in = [&](int requests) {
    int errors = 0;
    while (requests-- > 0) errors += ask(one.all.port(), get).starts_with("HTTP/1.1 200 ") ? 0 : 1;
    return errors;
  };
  CHECK(errors_in(100) == 0);
  CHECK(one.ask([](proxy& all) { return all.behind.all[2].attempts; }) == options.eject_after);
  first.end();
  second.start();
  REQUIRE(eventually([&] {  // a probe finds the server
    return !one.ask([](proxy& all) { return all.behind.is_ejected(1); });
  }));
  CHECK(errors_in(500) == 0);  // more than the budget has retries for
}

TEST_CASE("refused connections use up no attempts", "[proxy_refusals_are_attempts]") {
  blunt_server there{last_ok};
  for (bool const tcp : {false, true}) {
    proxy_options options =
        before({free_port(), free_port(), free_port(), free_port(), there.port});
    options.by = policy::round_robin;
    options.tcp = tcp;
    running_proxy one{options};
    for (int i = 0; i < 8; ++i) CHECK(ask(one.all.port(), post).ends_with("\r\n\r\nok"));
  }
}

TEST_CASE("a restarted server is back before its time, a sick one is not",
          "[proxy_waits_for_the_restarted]") {
  server_process restarted{free_port()};
  restarted.end();
  blunt_server sick{last_response("503 No", 0, "")};
  blunt_server there{last_ok};
  proxy_options options = before({restarted.port, sick.port, there.port});
  options.by = policy::round_robin;
  running_proxy one{options};
  auto const is_ejected = [&](std::uint32_t which) {
    return one.ask([&](proxy& all) { return all.behind.is_ejected(which); });
  };
  for (int i = 0; i < 30; ++i) ask(one.all.port(), get);
  REQUIRE(is_ejected(0));
  restarted.start();
  CHECK(synod::test::eventually([&] { return !is_ejected(0); }));
  CHECK(is_ejected(1));
}

TEST_CASE("a retry prefers a server that has recovered to an ejected one",
          "[proxy_avoids_the_recovered]") {
  asio::io_context loop;
  backends three{loop, before({1, 2, 3})};
  auto const after = [&](std::vector<std::uint32_t> tried, synod::call_outcome how) {
    auto call = three.pick(tried);
    three.finished(call, how, now());
    return tried.back();
  };
  for (int i = 0; i < 6; ++i) REQUIRE(after({0, 1}, synod::call_outcome::failure) == 2);
  REQUIRE(three.is_ejected(2));
  REQUIRE(after({1}, synod::call_outcome::success) == 0);
  CHECK(after({0, 1}, synod::call_outcome::success) == 0);
}

TEST_CASE("only what may be executed twice is sent again", "[proxy_repeats_everything]") {
  blunt_server closing{""};
  proxy_options options = before({closing.port});
  running_proxy one{options};
  CHECK(ask(one.all.port(), post).starts_with("HTTP/1.1 502 "));
  CHECK(closing.asked == 1);
  CHECK(ask(one.all.port(), get).starts_with("HTTP/1.1 502 "));
  CHECK(closing.asked == 4);
}

TEST_CASE("what is late may have been executed, too", "[proxy_repeats_what_is_late]") {
  blunt_server silent{"", true};
  proxy_options options = before({silent.port});
  options.attempt_timeout_ms = 400;
  options.timeout_ms = 120'000;  // of the whole request: longer than `hang_guard()`
  running_proxy one{options};
  auto const began = std::chrono::steady_clock::now();
  CHECK(ask(one.all.port(), post).starts_with("HTTP/1.1 504 "));
  CHECK(std::chrono::steady_clock::now() - began < synod::test::hang_guard());
  CHECK(eventually([&] { return silent.asked == 1; }));
  CHECK(ask(one.all.port(), get).starts_with("HTTP/1.1 504 "));
  CHECK(eventually([&] { return silent.asked == 4; }));
}

TEST_CASE("second copies spare clients a silent server, which is found out all the same",
          "[proxy_copies_hide_stalls]") {
  blunt_server silent{"", true};
  blunt_server there{last_ok};
  proxy_options options = before({silent.port, there.port});
  options.by = policy::round_robin;
  options.hedge_after_ms = 20;
  running_proxy one{options};
  for (int i = 0; i < 20; ++i) CHECK(ask(one.all.port(), get).ends_with("\r\n\r\nok"));
  CHECK(eventually([&] {  // a slow response of the other server uses up a copy too
    CHECK(ask(one.all.port(), get).ends_with("\r\n\r\nok"));
    return one.ask([](proxy& all) { return all.behind.is_ejected(0); });
  }));
  CHECK(one.ask([](proxy& all) { return all.behind.all[0].failures; }) == 5);
}

TEST_CASE("what never reached a server is sent to the next one, whatever it is") {
  blunt_server there{last_ok};
  proxy_options options = before({free_port(), there.port});
  options.by = policy::round_robin;
  running_proxy one{options};
  for (int i = 0; i < 6; ++i) CHECK(ask(one.all.port(), post).ends_with("\r\n\r\nok"));
}

TEST_CASE("a retry goes to another server, however much the policy prefers the one that died") {
  server_process fast{free_port()};
  server_process slow{free_port(), 300ms};
  proxy_options options = before({fast.port, slow.port});
  options.by = policy::peak_ewma;
  running_proxy one{options};
  for (int i = 0; i < 4; ++i) ask(one.all.port(), get);
  fast.end();
  CHECK(ask(one.all.port(), get).starts_with("HTTP/1.1 200 "));
}

TEST_CASE("who does not take connections has executed nothing") {
  asio::io_context loop;
  tcp::acceptor full{loop};
  full.open(tcp::v4());
  full.bind({asio::ip::address_v4::loopback(), 0});
  full.listen(0);
  std::vector<tcp::socket> waiting;  // with these the system answers nobody else
  for (int i = 0; i < 4; ++i) {
    waiting.emplace_back(loop).async_connect(full.local_endpoint(), [](error_code) {});
  }
  blunt_server there{last_ok};
  proxy_options options = before({full.local_endpoint().port(), there.port});
  options.by = policy::round_robin;
  options.attempt_timeout_ms = 1500;
  running_proxy one{options};
  for (int i = 0; i < 4; ++i) CHECK(ask(one.all.port(), post).ends_with("\r\n\r\nok"));
  CHECK(one.ask([](proxy& all) { return all.behind.all[0].failures; }) > 0);
}

TEST_CASE("long responses are passed on as they come, whatever their end is") {
  std::string const body(300'000, 'x');
  blunt_server sized{last_response("200 OK", 300000, body)};
  blunt_server unsized{"HTTP/1.1 200 OK\r\n\r\n" + body};
  blunt_server torn{last_response("200 OK", 300001, body)};
  for (auto const* server : {&sized, &unsized, &torn}) {
    running_proxy one{before({server->port})};
    std::string const answer = ask(one.all.port(), get);
    CHECK(answer.size() - answer.find("\r\n\r\n") - 4 == body.size());
  }
}

TEST_CASE("a server that freezes within a long response is given up") {
  std::optional<blunt_server> frozen;
  frozen.emplace("HTTP/1.1 200 OK\r\nContent-Length: 300000\r\n\r\nbegun", true);
  proxy_options options = before({frozen->port});
  options.idle_timeout_ms = 1500;
  running_proxy one{options};
  CHECK(ask(one.all.port(), get).ends_with("begun"));
  CHECK(eventually([&] { return one.ask([](proxy& all) { return all.clients; }) == 0; }));
  CHECK(one.ask([](proxy& all) { return all.behind.all[0].failures; }) == 1);
  frozen.reset();  // a proxy that still waits for it would never stop
}

TEST_CASE("a broken response of moderate size is replaced by that of another server") {
  blunt_server torn{last_response("200 OK", 10, "half")};
  blunt_server whole{last_response("200 OK", 10, "0123456789")};
  proxy_options options = before({torn.port, whole.port});
  options.by = policy::round_robin;
  running_proxy one{options};
  for (int i = 0; i < 4; ++i) CHECK(ask(one.all.port(), get).ends_with("0123456789"));
}

TEST_CASE("clients may send several requests at once, and too large ones are refused") {
  blunt_server there{last_ok};
  proxy_options options = before({there.port});
  options.max_body_kib = 1;
  running_proxy one{options};
  std::string const answers = ask(
      one.all.port(), "GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n" + get);
  int found = 0;
  for (std::size_t at = 0; (at = answers.find("\r\n\r\nok", at)) != std::string::npos; ++at)
    ++found;
  CHECK(found == 3);
  CHECK(ask(one.all.port(), "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2000\r\n\r\n")
            .starts_with("HTTP/1.1 413 "));
}

TEST_CASE("over TCP a connection goes to a server that is there, and bytes in both directions") {
  blunt_server there{"some bytes"};
  proxy_options options = before({free_port(), there.port});
  options.by = policy::round_robin;
  options.tcp = true;
  running_proxy one{options};
  for (int i = 0; i < 4; ++i) CHECK(ask(one.all.port(), "hello") == "some bytes");
}

TEST_CASE("retries that the budget denies are counted") {
  blunt_server there{last_response("503 Busy", 0, "")};
  proxy_options options = before({there.port});
  options.retry_percent = 0;
  running_proxy one{options};
  auto const denied = [&] {
    return one.ask([](proxy& all) { return all.policies.budget.denied; });
  };
  ask(one.all.port(), get);
  CHECK(denied() == 0);
  for (int i = 0; i < 500 && denied() == 0; ++i) ask(one.all.port(), get);
  CHECK(denied() > 0);
}

TEST_CASE("what the proxy does is told on a port of its own") {
  blunt_server there{last_ok};
  running_proxy one{before({there.port})};
  auto status = one.ask([](proxy& all) { return serve_status(all, {"127.0.0.1", 0}, false); });
  ask(one.all.port(), get);
  std::string const text = ask(status->port(), "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CHECK(text.find("\nsynod_proxy_requests_total 1\n") != std::string::npos);
  CHECK(text.find("\nsynod_proxy_responses_total{class=\"2xx\"} 1\n") != std::string::npos);
  CHECK(text.find("{backend=\"127.0.0.1:" + std::to_string(there.port) + "\"} 1\n") !=
        std::string::npos);
  std::string const page = ask(status->port(), "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n");
  CHECK(page.find("Content-Type: text/html;") != std::string::npos);
  CHECK(page.find("<table>") != std::string::npos);
  CHECK(ask(status->port(), "GET /x HTTP/1.1\r\nHost: localhost\r\n\r\n")
            .starts_with("HTTP/1.1 404 "));
  one.ask([&](proxy&) { return status->stop(), 0; });
}
