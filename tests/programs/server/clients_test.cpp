// SPDX-License-Identifier: BSL-1.0
// Clients on real sockets before the calls of a service, whose log answers when the test says so.
#include "apps/server/clients.hpp"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "synod/machine/detail/kv_commands.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/asio/loop_host.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "synod/tls.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

using namespace synod_server;

namespace {

namespace asio = boost::asio;
namespace machine = synod::machine;
using asio::ip::tcp;

// What the service has proposed, entry by entry, or asked.
struct asked {
  synod::ticket id;
  std::uint32_t offset = 0;
  bool in_log = false;
  byte_list what;
};

using erased_sessions = machine::sessions<synod::runtime::any_machine>;

// What a `node_host` gives to a node.
struct fake_host final : synod::runtime::loop_host {
  explicit fake_host(asio::io_context& loop)
      : loop_host(loop, {}), runner(std::make_shared<synod::runtime::node_runner>(loop)) {}

  synod::runtime::node_environment environment() {
    return {.alarms = runner->node(), .clock = host_timers(), .post = poster()};
  }
  void end() noexcept override {}

  std::shared_ptr<synod::runtime::node_runner> runner;
};

class fake_node final : public synod::adapters::service_node {
 public:
  fake_node(fake_host& host, std::uint32_t sessions)
      : service_node(host.environment(), {},
                     {synod::seconds(10), 1000, 100'000, 200'000, {16, sessions, false}}) {}

  void turn() noexcept override {
    if (!begin_turn()) return;
    while (auto const at = begin_round()) calls_.send(*this, *at);
    end_turn();
  }
  void stop() {
    if (is_stopped()) return;
    close_inbox();
    end_calls(failure_);
  }

  void propose(synod::ticket id, synod::payload entries) noexcept {
    if (refuses) return calls_.on_answer(id, synod::refused(*refuses));
    std::uint32_t offset = 0;
    for (synod::payload_reader each{entries}; !each.done();) take(id, offset++, true, each.next());
  }
  void query(synod::ticket id, std::span<std::byte const> question) noexcept {
    if (refuses) return calls_.on_answer(id, synod::refused(*refuses));
    take(id, 0, false, question);
  }
  // To the oldest; a refusal, and the unknown, also to what was proposed with it.
  void answer(synod::answer what) {
    REQUIRE_FALSE(waiting.empty());
    asked const next = waiting.front();
    bool const ends_all =
        what.what == synod::outcome::refused || what.what == synod::outcome::unknown;
    do waiting.pop_front();
    while (ends_all && !waiting.empty() && waiting.front().id == next.id);
    what.offset = next.offset;
    calls_.on_answer(next.id, what);
  }
  void agree_on(std::uint32_t protocol) {
    byte_list entry;
    encode_into(machine::session_protocol{protocol}, entry);
    state_.apply({1}, entry, {});
  }

  synod::service_metrics current_metrics() const override {
    synod::service_metrics now;
    now.who_leads.leader = leader;
    now.who_leads.leads = leader.value == 7;
    return now;
  }
  erased_sessions const& state() const noexcept override { return state_; }
  synod::any_log const& log() const noexcept override { return log_; }
  bool take_snapshot() noexcept override { return snapshot; }
  synod::runtime::node_list const& nodes() const noexcept override { return members_; }
  bool is_connected(synod::node_id node) const override { return node.value < 3; }
  std::string about(synod::node_id) const override { return {}; }
  std::string program() const override { return {}; }
  synod::runtime::maybe_error const& failure() const override { return failure_; }
  std::string unready() const override { return {}; }
  std::string prometheus_text() const override { return {}; }
  bool campaigns() const noexcept override { return false; }
  void hand_over(synod::node_id to) noexcept override {
    if (to.value != 0) successor = to;
  }
  bool hands_over() const noexcept override { return successor.has_value(); }

  synod::node_id leader{7};
  std::optional<synod::node_id> successor;
  bool snapshot = true;
  std::deque<asked> waiting;
  std::size_t taken = 0;
  std::optional<synod::refusal> refuses;  // at once

 private:
  void take(synod::ticket id, std::uint32_t offset, bool in_log, std::span<std::byte const> what) {
    ++taken;
    waiting.push_back({id, offset, in_log, {what.begin(), what.end()}});
  }

  erased_sessions state_ =
      erased_sessions::make({}, synod::detail::erase_type<redis_machine>({})).value();
  synod::runtime::maybe_error failure_;
  synod::any_log log_{std::make_shared<synod::memory_disk>(1)};
  synod::runtime::node_list members_{
      {{1}, {"10.0.0.1", 7379}}, {{2}, {"10.0.0.2", 7379}}, {{3}, {"10.0.0.3", 7379}}};
};

client_limits small_limits() {
  client_limits limits;
  limits.max_clients = 4;
  limits.max_outstanding = 8;
  limits.max_unsent_bytes = 64 << 10;
  limits.max_memory_bytes = 1 << 20;
  limits.request_timeout = std::chrono::milliseconds{60'000};
  return limits;
}

class world {
 public:
  explicit world(client_limits const& limits = small_limits(),
                 synod::adapters::encryption* tls = nullptr, users* who = nullptr,
                 std::uint32_t sessions = 0)
      : service(std::make_shared<fake_node>(*host, sessions)), all(loop, limits, out, tls, who) {
    auto acceptors = listen_for_clients(loop, {"127.0.0.1", 0});
    port = acceptors.front().local_endpoint().port();
    all.serve(std::move(acceptors),
              {7, "synod", "raft", "", [] { return log_figures{}; }, &behind, "",
               [this] { behind.stop(); }},
              [this](synod::service_error const*) { has_ended = true; });
  }
  ~world() { behind.stop(); }

  // Lets everything happen that can happen now.
  void turn() {
    for (int quiet = 0; quiet < 3;) {
      loop.restart();
      quiet = loop.poll() == 0 ? quiet + 1 : 0;
      if (quiet != 0) std::this_thread::sleep_for(std::chrono::microseconds{200});
    }
  }
  void turn_for(std::chrono::milliseconds time) {
    auto const end = clock::now() + time;
    while (clock::now() < end) turn();
    turn();  // the last one may have slept past a timer
  }

  void answer(synod::outcome what, synod::refusal reason = synod::refusal::not_leader) {
    synod::answer a;
    a.what = what;
    a.reason = reason;
    behind.answer(a);
    behind.turn();
    turn();
  }
  // As the machine would: a number, or a value.
  void answer_ok(std::int64_t number = 0, std::optional<std::string_view> value = std::nullopt) {
    REQUIRE_FALSE(behind.waiting.empty());
    machine::kv_response body;
    body.number = number;
    if (value) body.value = std::as_bytes(std::span{value->data(), value->size()});
    byte_list inner(synod::encoded_size(body));
    (void)synod::encode(body, inner);
    byte_list whole = inner;
    if (behind.waiting.front().in_log) {
      machine::session_response head;
      head.response = inner;
      whole.resize(synod::encoded_size(head));
      (void)synod::encode(head, whole);
    }
    synod::answer a;
    a.what = synod::outcome::response;
    a.response = whole;
    behind.answer(a);
    behind.turn();
    turn();
  }

  asio::io_context loop;
  event_log out{log_level::error, 7};
  std::shared_ptr<fake_host> host = std::make_shared<fake_host>(loop);
  std::shared_ptr<fake_node> service;
  fake_node& behind = *service;
  clients all;
  std::uint16_t port = 0;
  bool has_ended = false;
};

class client {
 public:
  explicit client(world& in) : world_(in), socket_(in.loop) {
    socket_.connect({asio::ip::address_v4::loopback(), in.port});
    socket_.non_blocking(true);
    in.turn();
  }

  void send(std::string_view text) {
    std::size_t sent = 0;
    while (sent < text.size()) {
      boost::system::error_code wrong;
      sent += socket_.write_some(asio::buffer(text.data() + sent, text.size() - sent), wrong);
      if (wrong && wrong != asio::error::would_block) return;
      world_.turn();
    }
  }
  // As much as the server takes; how much that was.
  std::size_t send_what_goes(std::string_view text) {
    std::size_t sent = 0;
    for (int stuck = 0; sent < text.size() && stuck < 3;) {
      boost::system::error_code wrong;
      std::size_t const count =
          socket_.write_some(asio::buffer(text.data() + sent, text.size() - sent), wrong);
      sent += count;
      stuck = count == 0 ? stuck + 1 : 0;
      world_.turn();
      if (wrong && wrong != asio::error::would_block) break;
    }
    return sent;
  }
  std::string receive() {
    std::string text;
    for (int quiet = 0; quiet < 2;) {
      world_.turn();
      char part[65536];
      boost::system::error_code wrong;
      std::size_t const count = socket_.read_some(asio::buffer(part), wrong);
      text.append(part, count);
      quiet = count == 0 ? quiet + 1 : 0;
      if (wrong && wrong != asio::error::would_block) {
        ended = true;
        break;
      }
    }
    return text;
  }
  std::string ask(std::string_view text) {
    send(text);
    return receive();
  }
  void send_without_turn(std::string_view text) { asio::write(socket_, asio::buffer(text)); }
  void hurry() { socket_.set_option(tcp::no_delay{true}); }
  void close_write() { socket_.shutdown(tcp::socket::shutdown_send); }
  void close() { socket_.close(), world_.turn(); }

  bool ended = false;

 private:
  world& world_;
  tcp::socket socket_;
};

/// A client that speaks TLS.
class sealed_client {
 public:
  sealed_client(world& in, synod::tls const& files) : wire_(in) {
    wire_.hurry();  // the last word of the handshake has no answer
    std::string wrong;
    tls_ = files({}, wrong)->begin(synod::adapters::link_side::to_node);
    said = exchange();
  }

  std::string ask(std::string_view text) {
    tls_->send(std::as_bytes(std::span{text}));
    return exchange();
  }
  void end() {
    tls_->end();
    exchange();
  }
  bool is_open() const { return tls_->is_open(); }
  bool has_ended() const { return wire_.ended; }

  std::string said;
  std::string problem;

 private:
  /// Until neither side says more.
  std::string exchange() {
    synod::adapters::byte_buffer heard;
    while (problem.empty()) {
      auto const out = tls_->to_send.bytes();
      wire_.send({reinterpret_cast<char const*>(out.data()), out.size()});
      tls_->to_send.clear();
      std::string const in = wire_.receive();
      if (in.empty()) break;
      problem = tls_->receive(std::as_bytes(std::span{in}), heard).value_or("");
    }
    return {reinterpret_cast<char const*>(heard.bytes().data()), heard.size()};
  }

  client wire_;
  std::unique_ptr<synod::adapters::encrypted_stream> tls_;
};

bool begins(std::string const& text, std::string_view with) {
  CAPTURE(text, with);
  return text.compare(0, with.size(), with) == 0;
}

// The response to a command that first waits until the node is up to date.
std::string after_barrier(world& in, client& me, std::string const& line) {
  CHECK(me.ask(line).empty());
  in.answer(synod::outcome::response);
  return me.receive();
}

}  // namespace

TEST_CASE("clients: commands that the server answers by itself", "[server]") {
  world in;
  client me{in};
  CHECK(me.ask("PING\r\n") == "+PONG\r\n");
  CHECK(me.ask("*2\r\n$4\r\nping\r\n$2\r\nhi\r\n") == "$2\r\nhi\r\n");
  CHECK(me.ask("ECHO x\r\n") == "$1\r\nx\r\n");
  CHECK(me.ask("SELECT 0\r\n") == "+OK\r\n");
  CHECK(begins(me.ask("SELECT 1\r\n"), "-ERR DB index is out of range"));
  CHECK(begins(me.ask("SELECT x\r\n"), "-ERR value is not an integer"));
  CHECK(begins(me.ask("AUTH secret\r\n"), "-ERR AUTH"));
  CHECK(begins(me.ask("nonsense a b\r\n"),
               "-ERR unknown command 'nonsense', with args beginning with: 'a' 'b' "));
  CHECK(me.ask("GET\r\n") == "-ERR wrong number of arguments for 'get' command\r\n");
  CHECK(me.ask("CONFIG GET save appendonly\r\n") ==
        "*4\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n$4\r\nsave\r\n$0\r\n\r\n");
  CHECK(begins(me.ask("CONFIG SET save x\r\n"), "-ERR only CONFIG GET is supported"));
  CHECK(me.ask("COMMAND COUNT\r\n") == ":" + std::to_string(all_commands().size()) + "\r\n");
  CHECK(begins(me.ask("COMMAND INFO get none\r\n"),
               "*2\r\n*10\r\n$3\r\nget\r\n:2\r\n*2\r\n+readonly\r\n+fast\r\n:1\r\n:1\r\n:1\r\n"));
  CHECK(begins(me.ask("COMMAND DOCS get\r\n"), "*2\r\n$3\r\nget\r\n*6\r\n$7\r\nsummary\r\n"));
  CHECK(me.ask("SYNOD STATUS\r\n").find("\r\nid:7\r\n") != std::string::npos);
  CHECK(me.ask("INFO raft\r\n").find("role:leader\r\n") != std::string::npos);
  CHECK(me.ask("SYNOD SNAPSHOT\r\n") == "+Snapshot begun\r\n");
  in.behind.snapshot = false;
  CHECK(begins(me.ask("SYNOD SNAPSHOT\r\n"), "-ERR no snapshot"));
  CHECK(after_barrier(in, me, "SYNOD NODES 1=10.0.0.1:7379,2=10.0.0.2:7379\r\n").empty());
  in.answer_ok();
  CHECK(me.receive() == "+OK\r\n");
  CHECK(me.ask("QUIT\r\n") == "+OK\r\n");
  CHECK(me.ended);
}

TEST_CASE("clients: nothing of a rejected transaction is executed", "[server]") {
  world in;
  client me{in};
  CHECK(begins(me.ask("MULTI\r\n"), "+OK"));
  CHECK(begins(me.ask("DECRBY a\r\n"), "-ERR wrong number"));
  CHECK(begins(me.ask("DECRBY a 30\r\n"), "+QUEUED"));
  CHECK(begins(me.ask("EXEC\r\n"), "-EXECABORT"));
  CHECK(in.behind.taken == 0);
  CHECK(me.ask("DECRBY a 30\r\n").empty());
  CHECK(in.behind.taken == 1);
}

TEST_CASE("clients: the list of nodes is told, and does not shrink by a mistake", "[server]") {
  world in;
  client me{in};
  CHECK(after_barrier(in, me, "SYNOD NODES\r\n") ==
        "$47\r\n1=10.0.0.1:7379,2=10.0.0.2:7379,3=10.0.0.3:7379\r\n");
  CHECK(begins(after_barrier(in, me, "SYNOD NODES 4=10.0.0.4:7379\r\n"),
               "-ERR the list must name all nodes that are to stay. It has 1, the cluster 3"));
  CHECK(in.behind.waiting.empty());
  after_barrier(in, me, "SYNOD NODES 1=10.0.0.1:7379,2=10.0.0.2:7379\r\n");
  CHECK(in.behind.waiting.size() == 1);
}

TEST_CASE("clients: an order that cannot be followed is refused, and why", "[server][OP20]") {
  world in;
  client me{in};
  CHECK(begins(me.ask("SYNOD NODES 1=10.0.0.1\r\n"), "-ERR entry 1: '1=10.0.0.1': address: no"));
  CHECK(begins(me.ask("SYNOD REMOVE\r\n"), "-ERR SYNOD REMOVE takes"));
  CHECK(begins(after_barrier(in, me, "SYNOD REMOVE 9\r\n"),
               "-ERR node 9 is not among the nodes 1, 2, 3"));
  CHECK(begins(after_barrier(in, me, "SYNOD REMOVE 2\r\n"),
               "-ERR there would be no quorum"));  // 3 is away
  CHECK(in.behind.waiting.empty());
  CHECK(begins(me.ask("SYNOD TRANSFER two\r\n"), "-ERR SYNOD TRANSFER takes"));
  CHECK(begins(after_barrier(in, me, "SYNOD TRANSFER 3\r\n"), "-ERR only another voter"));
  CHECK(after_barrier(in, me, "SYNOD TRANSFER 2\r\n") == "+OK\r\n");
  CHECK(in.behind.successor == synod::node_id{2});
  in.behind.leader = {2};
  CHECK(after_barrier(in, me, "SYNOD TRANSFER 2\r\n") == "+OK\r\n");
  CHECK(begins(after_barrier(in, me, "SYNOD TRANSFER 1\r\n"),
               "-ERR send this to the leader: node 2"));
  after_barrier(in, me, "SYNOD REMOVE 3\r\n");
  CHECK(in.behind.waiting.size() == 1);
}

TEST_CASE("clients: a node without a majority decides nothing about the nodes", "[server]") {
  client_limits limits = small_limits();
  limits.request_timeout = std::chrono::milliseconds{20};
  world in{limits};
  in.behind.refuses = synod::refusal::not_leader;
  client me{in};
  for (char const* const line : {"SYNOD NODES\r\n", "SYNOD NODES 4=10.0.0.4:7379\r\n",
                                 "SYNOD REMOVE 9\r\n", "SYNOD TRANSFER 7\r\n"}) {
    std::string response = me.ask(line);
    REQUIRE(synod::test::eventually([&] {
      in.turn();
      return !(response += me.receive()).empty();
    }));
    CHECK(begins(response, "-TRYAGAIN"));
  }
}

TEST_CASE("clients: no command goes without a reply", "[server]") {
  for (command_info const& each : all_commands()) {
    CAPTURE(each.name);
    world in;
    in.behind.agree_on(synod::oldest_protocol_version);
    client me{in};
    std::string line{each.name};
    for (int words = std::abs(each.arity); words > 1; --words) line += " 1";
    CHECK((!me.ask(line + "\r\n").empty() || in.behind.taken == 1));
  }
}

TEST_CASE("clients: TLS", "[server]") {
  synod::test::scratch const here;
  synod::test::authority const ca{here, "ca"};
  synod::test::authority const other{here, "other"};
  std::string wrong;
  auto const tls = ca.sign("node-1")({true, {}}, wrong);
  REQUIRE(tls);
  world in{small_limits(), tls.get()};

  sealed_client me{in, ca.sign("ann", {synod::test::client_use})};
  CHECK(me.is_open());
  CHECK(me.ask("PING\r\n") == "+PONG\r\n");
  std::string const value(20'000, 'x');
  CHECK(me.ask("*2\r\n$4\r\nECHO\r\n$20000\r\n" + value + "\r\n") == "$20000\r\n" + value + "\r\n");
  std::string many;
  std::string pongs;
  for (int i = 0; i < 5000; ++i) many += "PING\r\n", pongs += "+PONG\r\n";
  CHECK(me.ask(many) == pongs);
  CHECK(me.ask("GET a\r\n").empty());
  in.answer_ok(1, value);
  CHECK(me.ask("PING\r\n") == "$20000\r\n" + value + "\r\n+PONG\r\n");
  CHECK(me.ask("QUIT\r\n") == "+OK\r\n");
  CHECK(me.problem == "closed by the other side");

  synod::tls foreign = other.sign("eve", {synod::test::client_use});
  foreign.authorities = ca.file();
  sealed_client eve{in, foreign};
  CHECK(eve.problem == "the peer rejected the TLS handshake: unknown CA");
  CHECK(eve.has_ended());

  client plain{in};
  CHECK(plain.ask("PING\r\n") == std::string("\x15\x03\x03\0\x02\x02\x46", 7));
  CHECK(plain.ended);
  CHECK(in.all.counts().protocol_errors == 2);

  // It says that no more comes.
  std::size_t const before = in.all.connected();
  sealed_client last{in, ca.sign("bob", {synod::test::client_use})};
  last.end();
  CHECK(last.has_ended());
  CHECK(in.all.connected() == before);

  world open;
  client stranger{open};
  CHECK(begins(stranger.ask("\x16\x03\x01"), "-ERR Protocol error: the client uses TLS"));
}

TEST_CASE("clients: users and passwords", "[server]") {
  synod::test::scratch const here;
  event_log out{log_level::error, 7};
  std::string const file = here / "users";
  // As `openssl passwd -6 -salt pepper secret` and `... -salt salt other` make them.
  std::string const secret =
      "$6$pepper$2Z6D7B1GHphRwAkDE2YJPR/Tz3pYzJVGFj5UOun/"
      "UCaxbGzjpckaQI2gu8BE7DfAQVvJ1RMHN0aDV0DT6ow8L.";
  std::string const other =
      "$6$salt$EKAzVF.D6h/HjyB3m.bchRrU8x4BmDjdVW.Mar1CP.PWMfkTUFpdVl3Hqj8DLdTLt08675by/"
      "tnwtv3Cu7Q4m/";
  std::ofstream(file) << "# who may ask\n\nann:" << secret << "\ndefault:" << other << "\n";
  std::string wrong;
  users who{file, out, wrong};
  REQUIRE(wrong.empty());
  world in{small_limits(), nullptr, &who};
  client me{in};
  std::string const no_auth = "-NOAUTH Authentication required.\r\n";
  std::string const wrong_pass =
      "-WRONGPASS invalid username-password pair or user is disabled.\r\n";
  for (char const* const each : {"GET a", "PING", "SYNOD STATUS", "INFO", "nonsense", "ACL WHOAMI",
                                 "CLIENT LIST", "SET a b"}) {
    CHECK(me.ask(std::string(each) + "\r\n") == no_auth);
  }
  CHECK(begins(me.ask("HELLO 3\r\n"), "-NOAUTH HELLO must"));
  CHECK(in.behind.taken == 0);
  CHECK(me.ask("AUTH ann wrong\r\n") == wrong_pass);
  CHECK(me.ask("AUTH bob secret\r\n") == wrong_pass);
  CHECK(me.ask("AUTH secret\r\n") == wrong_pass);
  CHECK(me.ask("PING\r\n") == no_auth);
  CHECK(me.ask("AUTH ann secret\r\n") == "+OK\r\n");
  CHECK(me.ask("ACL WHOAMI\r\n") == "$3\r\nann\r\n");
  CHECK(me.ask("PING\r\n") == "+PONG\r\n");
  CHECK(me.ask("AUTH ann wrong\r\n") == wrong_pass);
  CHECK(me.ask("ACL WHOAMI\r\n") == "$3\r\nann\r\n");
  CHECK(me.ask("RESET\r\nPING\r\n") == "+RESET\r\n" + no_auth);

  client next{in};
  CHECK(begins(next.ask("HELLO 3 AUTH ann wrong\r\n"), "-WRONGPASS"));
  CHECK(begins(next.ask("HELLO 3 AUTH ann secret NONSENSE\r\n"), "-ERR Syntax error in HELLO"));
  CHECK(next.ask("PING\r\n") == no_auth);
  CHECK(begins(next.ask("HELLO 3 AUTH ann secret SETNAME x\r\n"), "%7\r\n"));
  CHECK(next.ask("AUTH other\r\nACL WHOAMI\r\n") == "+OK\r\n$7\r\ndefault\r\n");

  // Whoever guesses is stopped; who was known before is not.
  std::string guesses;  // pipelined, because round trips on a busy host stay below the limit
  for (std::uint64_t i = 0; i < 2 * users::checks_a_second; ++i) guesses += "AUTH ann guess\r\n";
  CHECK(synod::test::eventually([&] {
    return me.ask(guesses).find("-ERR too many authentication attempts") != std::string::npos;
  }));
  CHECK(me.ask("AUTH ann secret\r\n") == "+OK\r\n");

  // A file that is no good changes nothing, a good one does.
  std::ofstream(file) << "ann secret\n";
  CHECK(me.ask("AUTH ann secret\r\n") == "+OK\r\n");
  std::ofstream(file) << "ann:" << other << "\n";
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  CHECK(me.ask("AUTH ann secret\r\n") == wrong_pass);
  CHECK(me.ask("AUTH ann other\r\n") == "+OK\r\n");

  auto const problem_with = [&](std::string const& text) {
    std::ofstream(file) << text;
    std::string why;
    users const none{file, out, why};
    return why;
  };
  CHECK(problem_with("ann:secret\n") ==
        file + ":1: expected NAME:HASH, with a hash from `openssl passwd -6`");
  CHECK(problem_with("ann:" + secret + "\nann:" + other + "\n") ==
        file + ":2: 'ann' is named twice");
  CHECK(problem_with("") == file + ": contains no users");
}

TEST_CASE("clients: CLIENT and HELLO", "[server]") {
  world in;
  client me{in};
  CHECK(me.ask("CLIENT ID\r\n") == ":1\r\n");
  CHECK(me.ask("CLIENT GETNAME\r\n") == "$-1\r\n");
  CHECK(me.ask("CLIENT SETNAME me\r\n") == "+OK\r\n");
  CHECK(me.ask("CLIENT GETNAME\r\n") == "$2\r\nme\r\n");
  CHECK(begins(me.ask("CLIENT SETNAME \"a b\"\r\n"), "-ERR Client names cannot contain spaces"));
  CHECK(me.ask("CLIENT SETINFO LIB-NAME test\r\n") == "+OK\r\n");
  CHECK(me.ask("CLIENT LIST\r\n").find(" name=me ") != std::string::npos);
  CHECK(me.ask("CLIENT INFO\r\n").find(" lib-name=test ") != std::string::npos);
  CHECK(begins(me.ask("CLIENT NO-EVICT ON\r\n"), "-ERR CLIENT NO-EVICT ON is not supported"));
  CHECK(begins(me.ask("CLIENT KILL x\r\n"), "-ERR unknown subcommand"));

  CHECK(begins(me.ask("HELLO\r\n"), "*14\r\n$6\r\nserver\r\n$5\r\nsynod\r\n"));
  CHECK(begins(me.ask("HELLO 3 SETNAME you\r\n"), "%7\r\n$6\r\nserver\r\n"));
  CHECK(me.ask("CLIENT GETNAME\r\n") == "$3\r\nyou\r\n");
  CHECK(begins(me.ask("CONFIG GET save\r\n"), "%1\r\n"));
  CHECK(begins(me.ask("HELLO 4\r\n"), "-NOPROTO"));
  CHECK(begins(me.ask("HELLO 3 AUTH a b\r\n"), "-ERR AUTH"));
  CHECK(begins(me.ask("HELLO 3 ELSE\r\n"), "-ERR Syntax error in HELLO"));
  CHECK(me.ask("RESET\r\n") == "+RESET\r\n");
  CHECK(me.ask("CLIENT GETNAME\r\n") == "$-1\r\n");
}

TEST_CASE("clients: replies come in the order of the requests", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\nPING\r\nINCR b\r\nECHO x\r\n");
  CHECK(me.receive().empty());
  REQUIRE(in.behind.waiting.size() == 2);
  in.answer_ok();
  in.answer_ok(5);
  CHECK(me.receive() == "+OK\r\n+PONG\r\n:5\r\n$1\r\nx\r\n");
}

TEST_CASE("clients: commands that arrive together are proposed together", "[server]") {
  world in;
  client first{in};
  client second{in};
  first.send_without_turn("SET a 1\r\n");
  second.send_without_turn("SET b 2\r\n");
  std::this_thread::sleep_for(std::chrono::milliseconds{50});  // loopback may deliver later
  in.turn();
  REQUIRE(in.behind.waiting.size() == 2);
  CHECK(in.behind.waiting[0].id == in.behind.waiting[1].id);
}

TEST_CASE("clients: each reply in the protocol of the moment of its request", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1 NX\r\nHELLO 3\r\nSET a 1 NX\r\n");
  synod::answer unmet;
  REQUIRE(in.behind.waiting.size() == 2);
  machine::kv_response body;
  body.status = machine::kv_status::unmet;
  byte_list inner(synod::encoded_size(body));
  (void)synod::encode(body, inner);
  machine::session_response head;
  head.response = inner;
  byte_list whole(synod::encoded_size(head));
  (void)synod::encode(head, whole);
  unmet.what = synod::outcome::response;
  unmet.response = whole;
  in.behind.answer(unmet);
  in.behind.answer(unmet);
  in.behind.turn();
  std::string const replies = me.receive();
  CHECK(begins(replies, "$-1\r\n%7\r\n"));
  CHECK(replies.substr(replies.size() - 3) == "_\r\n");
}

TEST_CASE("clients: what one connection asks takes effect in order", "[server]") {
  world in;
  client me{in};
  SECTION("a question behind a command goes through the log") {
    me.send("SET a 1\r\nGET a\r\n");
    REQUIRE(in.behind.waiting.size() == 2);
    CHECK(in.behind.waiting[0].in_log);
    CHECK(in.behind.waiting[1].in_log);
    in.answer_ok();
    in.answer_ok(0, "1");
    CHECK(me.receive() == "+OK\r\n$1\r\n1\r\n");
  }
  SECTION("a command behind a question waits for it") {
    me.send("GET a\r\nSET a 1\r\n");
    REQUIRE(in.behind.waiting.size() == 1);
    CHECK_FALSE(in.behind.waiting[0].in_log);
    in.answer_ok(0, "0");
    REQUIRE(in.behind.waiting.size() == 1);
    CHECK(in.behind.waiting[0].in_log);
    in.answer_ok();
    CHECK(me.receive() == "$1\r\n0\r\n+OK\r\n");
  }
  SECTION("questions alone are asked beside the log, together") {
    me.send("GET a\r\nGET b\r\n");
    CHECK(in.behind.waiting.size() == 2);
    CHECK_FALSE(in.behind.waiting[1].in_log);
  }
  SECTION("how long a key has left, only the log knows") {
    me.send("TTL a\r\n");
    REQUIRE(in.behind.waiting.size() == 1);
    CHECK(in.behind.waiting[0].in_log);
  }
}

TEST_CASE("clients: what was refused is tried again", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\n");
  for (auto const what : {synod::outcome::refused, synod::outcome::superseded}) {
    in.answer(what);
    in.turn_for(std::chrono::milliseconds{20});
    CHECK(me.receive().empty());
    REQUIRE(in.behind.waiting.size() == 1);
  }
  in.answer_ok();
  CHECK(me.receive() == "+OK\r\n");
}

TEST_CASE("clients: a command does not overtake one that is under way", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\n");
  byte_list const first = in.behind.waiting.at(0).what;
  me.send("SET a 2\r\n");
  CHECK(in.behind.waiting.size() == 1);
  in.answer(synod::outcome::refused);
  in.turn_for(std::chrono::milliseconds{20});
  REQUIRE(in.behind.waiting.size() == 2);
  CHECK(in.behind.waiting[0].what == first);
  in.answer_ok();
  in.answer_ok();
  CHECK(me.receive() == "+OK\r\n+OK\r\n");
}

TEST_CASE("clients: commands refused together are tried again in their order", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\nSET a 2\r\n");
  byte_list const first = in.behind.waiting[0].what;
  byte_list const second = in.behind.waiting[1].what;
  in.answer(synod::outcome::refused);
  in.turn_for(std::chrono::milliseconds{60});
  REQUIRE(in.behind.waiting.size() == 2);
  CHECK(in.behind.waiting[0].what == first);
  CHECK(in.behind.waiting[1].what == second);
}

TEST_CASE("clients: an outcome that nobody knows is said to be unknown", "[server]") {
  world in;
  client me{in};
  me.send("INCR a\r\n");
  in.answer(synod::outcome::unknown);
  CHECK(begins(me.receive(), "-UNKNOWN outcome"));
  CHECK(in.behind.waiting.empty());

  SECTION("a question is asked again") {
    me.send("GET a\r\n");
    in.answer(synod::outcome::unknown);
    in.turn_for(std::chrono::milliseconds{60});
    CHECK(in.behind.waiting.size() == 1);
  }
  SECTION("and so is a request of a session, which is executed once") {
    me.send("SYNOD SESSION CALL 1 1 1 INCR a\r\n");
    byte_list const sent = in.behind.waiting[0].what;
    in.answer(synod::outcome::unknown);
    in.turn_for(std::chrono::milliseconds{60});
    REQUIRE(in.behind.waiting.size() == 1);
    CHECK(in.behind.waiting[0].what == sent);
  }
}

TEST_CASE("clients: refusals that do not pass", "[server]") {
  world in;
  client me{in};
  auto const set = [](std::size_t bytes) {
    return "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$" + std::to_string(bytes) + "\r\n" +
           std::string(bytes, 'x') + "\r\n";
  };
  CHECK(begins(me.ask(set(100'001)), "-ERR the command exceeds the maximum log entry size"));
  // What clients that have gone left behind is bounded, too.
  for (int i = 0; i < 3; ++i) {
    client gone{in};
    gone.send(set(90'000));
  }
  CHECK(begins(me.ask("SET a 1\r\n"), "-TRYAGAIN too many commands are pending"));
}

TEST_CASE("clients: nobody waits for ever", "[server]") {
  auto limits = small_limits();
  limits.request_timeout = std::chrono::milliseconds{1000};
  world in{limits};
  client me{in};
  in.behind.refuses = synod::refusal::not_leader;
  me.send("SET a 1\r\n");
  in.turn_for(std::chrono::milliseconds{1300});
  CHECK(begins(me.receive(), "-TRYAGAIN no leader responded in time: not executed"));

  in.behind.refuses.reset();
  me.send("SET a 1\r\nGET a\r\n");
  REQUIRE(in.behind.waiting.size() == 2);
  in.turn_for(std::chrono::milliseconds{1300});
  std::string const replies = me.receive();
  CHECK(begins(replies, "-UNKNOWN outcome"));
  CHECK(replies.find("-TRYAGAIN no leader responded in time") != std::string::npos);
  in.answer_ok();  // too late: nobody hears it
  in.answer_ok(0, "1");
  CHECK(me.ask("PING\r\n") == "+PONG\r\n");
}

TEST_CASE("clients: a command that is wrong costs nothing but its reply", "[server]") {
  world in;
  client me{in};
  for (std::string_view wrong : {"SET a b PX\r\n", "SET a b NX XX\r\n", "INCRBY a x\r\n"}) {
    CAPTURE(wrong);
    CHECK(begins(me.ask(wrong), "-ERR"));
    CHECK(me.ask("PING\r\n") == "+PONG\r\n");
    me.send("GET a\r\n");
    me.send(wrong);
    in.answer_ok(1, "value");
    CHECK(begins(me.receive(), "$5\r\nvalue\r\n-ERR"));
  }
  CHECK(in.behind.waiting.empty());
}

TEST_CASE("clients: malformed requests end the connection, after the replies before them",
          "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\n*1\r\n$-5\r\n");
  CHECK(me.receive().empty());
  in.answer_ok();
  CHECK(me.receive() == "+OK\r\n-ERR Protocol error: invalid bulk length\r\n");
  CHECK(me.ended);
  CHECK(in.all.counts().protocol_errors == 1);

  client web{in};
  CHECK(web.ask("GET / HTTP/1.1\r\nHost: x\r\n\r\n") ==
        "-ERR wrong number of arguments for 'get' command\r\n");
  CHECK(web.ended);
}

TEST_CASE("clients: the announcement of a huge request costs nothing", "[server]") {
  world in;
  client me{in};
  std::size_t const before = in.all.memory();
  CHECK(me.ask("*1024\r\n$1048576\r\n").empty());
  CHECK(in.all.memory() == before);
  me.close();
  CHECK(in.all.memory() == 0);
  CHECK(in.all.connected() == 0);
}

TEST_CASE("clients: as many as may be, and no more", "[server]") {
  world in;
  std::vector<std::unique_ptr<client>> few;
  for (int i = 0; i < 4; ++i) few.push_back(std::make_unique<client>(in));
  client one_more{in};
  CHECK(one_more.receive() == "-ERR max number of clients reached\r\n");
  CHECK(one_more.ended);
  few.pop_back();
  in.turn();
  client again{in};
  CHECK(again.ask("PING\r\n") == "+PONG\r\n");
}

TEST_CASE("clients: a connection has so many requests under way, and is read on later",
          "[server]") {
  world in;
  client me{in};
  std::string many;
  for (int i = 0; i < 20; ++i) many += "INCR n\r\n";
  me.send(many);
  CHECK(in.behind.waiting.size() == 8);
  in.answer_ok(1);
  in.answer_ok(2);
  CHECK(in.behind.waiting.size() == 6);  // two more go when these are answered
  for (int i = 3; i <= 20; ++i) in.answer_ok(i);
  std::string expected;
  for (int i = 1; i <= 20; ++i) expected += ":" + std::to_string(i) + "\r\n";
  CHECK(me.receive() == expected);
}

TEST_CASE("clients: who sends much waits behind itself, and others pass", "[server]") {
  client_limits limits = small_limits();
  limits.max_bytes_in_log = 1000;
  world in{limits};
  client greedy{in};
  client other{in};
  std::string const large = "SET large " + std::string(300, 'x') + "\r\n";
  std::string const huge = "SET huge " + std::string(2000, 'x') + "\r\n";
  greedy.send(large + large + large + large + huge + "INCR n\r\n");
  CHECK(in.behind.waiting.size() == 3);
  other.send("INCR n\r\n");
  CHECK(in.behind.waiting.size() == 4);
  for (int i = 0; i < 3; ++i) in.answer_ok();
  CHECK(in.behind.waiting.size() == 2);  // the other's, and the fourth
  in.answer_ok(7);
  CHECK(other.receive() == ":7\r\n");
  in.answer_ok();
  CHECK(in.behind.waiting.size() == 1);  // more than the limit, so it goes alone
  CHECK(in.behind.waiting.front().what.size() > 2000);
  in.answer_ok();
  in.answer_ok(8);
  CHECK(greedy.receive() == "+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n:8\r\n");
}

TEST_CASE("clients: who does not read is not read", "[server]") {
  world in;
  client me{in};
  std::string const ping = "ECHO " + std::string(10'000, 'x') + "\r\n";
  std::string flood;
  while (flood.size() < (32u << 20)) flood += ping;
  std::size_t const sent = me.send_what_goes(flood);
  CHECK(sent < flood.size());
  CHECK(in.all.memory() < (256u << 10));
  client other{in};
  CHECK(other.ask("PING\r\n") == "+PONG\r\n");
  // Everything that was asked is answered once it reads.
  std::size_t received = me.receive().size();
  for (int i = 0; i < 100 && received < sent / ping.size() * 10'000; ++i) {
    received += me.receive().size();
  }
  CHECK(received >= sent / ping.size() * 10'000);
}

TEST_CASE("clients: answers that find no room are asked for again", "[server]") {
  world in;
  client me{in};
  std::string const value(40'000, 'v');
  std::string const reply = "$40000\r\n" + value + "\r\n";
  std::string many;
  for (int i = 0; i < 8; ++i) many += "GET a\r\n";
  me.send(many);
  // All answers of one turn together are more than may wait for this client.
  std::size_t most = 0;
  std::string got;
  for (int i = 0; i < 200 && got.size() < 8 * reply.size(); ++i) {
    std::size_t const now = in.behind.waiting.size();
    for (std::size_t j = 0; j < now; ++j) in.answer_ok(0, value);
    most = std::max(most, in.all.memory());
    got += me.receive();
  }
  std::string expected;
  for (int i = 0; i < 8; ++i) expected += reply;
  CAPTURE(got.size(), expected.size(), got.substr(0, 20));
  CHECK((got == expected));
  CHECK(most < (256u << 10));
}

TEST_CASE("clients: who reads slowly waits for itself, and is not told that there is no leader",
          "[server]") {
  auto limits = small_limits();
  limits.request_timeout = std::chrono::milliseconds{1000};
  world in{limits};
  client me{in};
  std::string const value(40'000, 'v');
  std::string const reply = "$40000\r\n" + value + "\r\n";
  std::size_t most = 0;
  auto const answer_all = [&] {
    while (!in.behind.waiting.empty()) in.answer_ok(0, value);
    most = std::max(most, in.all.memory());
  };
  // Until the socket takes no more, and questions are left that nobody asks.
  std::size_t sent = 0;
  for (int blocked = 0; blocked < 4 && sent < 1000; ++sent) {
    me.send("GET a\r\n");
    blocked = in.behind.waiting.empty() ? blocked + 1 : 0;
    answer_all();
  }
  REQUIRE(sent < 1000);
  for (auto const end = clock::now() + std::chrono::milliseconds{1500}; clock::now() < end;) {
    in.turn();
    answer_all();
  }
  std::size_t received = 0;
  bool all_values = true;
  for (int i = 0; i < 1000 && received < sent * reply.size(); ++i) {
    std::string const part = me.receive();
    all_values = all_values && part.find("TRYAGAIN") == part.npos;
    received += part.size();
    answer_all();
  }
  CHECK(all_values);
  CHECK(received == sent * reply.size());
  CHECK(most < (512u << 10));
}

TEST_CASE("clients: a pipeline goes on when a reply has been read that took all its room",
          "[server]") {
  auto limits = small_limits();
  limits.max_memory_bytes = 64 << 20;
  limits.max_unsent_bytes = 16 << 10;  // one question at a time
  world in{limits};
  client me{in};
  std::string const value(12 << 20, 'v');  // more than a socket takes
  me.send("GET a\r\nGET a\r\n");
  in.answer_ok(0, value);
  CHECK(in.behind.waiting.empty());
  for (std::size_t got = 0; got < value.size() && !me.ended;) got += me.receive().size();
  in.turn();
  REQUIRE(in.behind.waiting.size() == 1);
  in.answer_ok(0, "b");
  CHECK(me.receive().ends_with("$1\r\nb\r\n"));
}

TEST_CASE("clients: who holds most is ended when all hold too much", "[server]") {
  world in;
  client small{in};
  small.send("*1\r\n$1000\r\n" + std::string(500, 'x'));
  client greedy{in};
  greedy.send_what_goes("*4\r\n$1048576\r\n" + std::string(1 << 20, 'x') + "\r\n$1048576\r\n" +
                        std::string(1 << 20, 'x'));
  CHECK(begins(greedy.receive(), "-ERR client memory is exhausted"));
  CHECK(greedy.ended);
  CHECK(in.all.counts().evicted == 1);
  CHECK(in.all.memory() < (1u << 20));
  CHECK(begins(small.ask(std::string(500, 'x') + "\r\n"), "-ERR unknown command"));
}

TEST_CASE("clients: half a command, and no more of it", "[server]") {
  world in;
  client me{in};
  me.send("*2\r\n$3\r\nGET\r\n$1");
  me.close();
  CHECK(in.all.connected() == 0);
  client polite{in};
  polite.send("SET a 1\r\n");
  polite.close_write();
  in.turn();
  in.answer_ok();
  CHECK(polite.receive() == "+OK\r\n");
  CHECK(polite.ended);
}

TEST_CASE("clients: an answer for a client that is gone reaches nobody else", "[server]") {
  world in;
  client one{in};
  one.send("GET a\r\n");
  one.close();
  client two{in};  // at the same place
  two.send("GET b\r\n");
  REQUIRE(in.behind.waiting.size() == 2);
  in.answer_ok(0, "a");
  CHECK(two.receive().empty());
  in.answer_ok(0, "b");
  CHECK(two.receive() == "$1\r\nb\r\n");
}

TEST_CASE("clients: a clean stop answers what is under way and takes no more", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\n");
  in.all.drain(std::chrono::seconds{10});
  me.send("SET a 2\r\n");
  CHECK_FALSE(in.has_ended);
  in.answer_ok();
  CHECK(in.has_ended);
  CHECK(me.receive() == "+OK\r\n");
  CHECK(in.behind.waiting.empty());
}

TEST_CASE("clients: what is open at the end is answered all the same", "[server]") {
  world in;
  client me{in};
  client other{in};
  me.send("SET a 1\r\nGET a\r\n");
  other.send("GET a\r\n");
  in.all.drain(std::chrono::milliseconds{0});
  std::string const replies = me.receive();
  CHECK(begins(replies, "-UNKNOWN outcome"));
  CHECK(replies.find("\r\n-TRYAGAIN ") != std::string::npos);
  CHECK(begins(other.receive(), "-TRYAGAIN "));
  CHECK(other.ended);
}

namespace {

// A server whose own session has just been opened, with the first command behind it.
struct world_with_a_session : world {
  explicit world_with_a_session(client_limits const& limits = small_limits())
      : world(limits, nullptr, nullptr, 1) {
    client first{*this};
    first.send("INCR a\r\n");  // sent once: there is no session yet
    answer_ok(1);
    REQUIRE(behind.waiting.size() == 1);
    REQUIRE(behind.waiting.front().what[0] == std::byte(machine::session_verb::open));
    answer_of_session({machine::session_status::ok, synod::log_index{7}, 0, {}});
  }

  void answer_of_session(machine::session_response const& what) {
    byte_list bytes(synod::encoded_size(what));
    (void)synod::encode(what, bytes);
    synod::answer a;
    a.what = synod::outcome::response;
    a.response = bytes;
    behind.answer(a);
    behind.turn();
    turn();
  }
  void lose_leader() {
    answer(synod::outcome::unknown);
    turn_for(std::chrono::milliseconds{30});
  }
  // The request under way as the log has it.
  machine::session_request sent() {
    REQUIRE_FALSE(behind.waiting.empty());
    byte_list const& bytes = behind.waiting.front().what;
    REQUIRE(bytes[0] == std::byte(machine::session_verb::request));
    return synod::decode<machine::session_request>(std::span{bytes}.subspan(1)).value();
  }
};

}  // namespace

TEST_CASE("clients: a command whose answer is lost is sent again, as the same request",
          "[server]") {
  world_with_a_session in;
  client me{in};
  me.send("INCR a\r\n");
  byte_list const first = in.behind.waiting.front().what;
  CHECK(in.sent().session == synod::log_index{7});
  in.lose_leader();
  CHECK(me.receive().empty());
  CHECK(in.behind.waiting.front().what == first);
  in.lose_leader();
  CHECK(in.behind.waiting.front().what == first);

  machine::kv_response body;
  body.number = 2;
  byte_list inner(synod::encoded_size(body));
  (void)synod::encode(body, inner);
  in.answer_of_session({machine::session_status::ok, synod::log_index{7}, 1, inner});
  CHECK(me.receive() == ":2\r\n");
  me.send("INCR a\r\n");
  CHECK(in.sent().sequence == 2);
  CHECK(in.sent().first_outstanding == 2);
}

TEST_CASE("clients: a request whose session had ended is sent again only if it was in no log",
          "[server]") {
  world_with_a_session in;
  client me{in};
  me.send("INCR a\r\n");
  bool const may_be_in_log = GENERATE(false, true);
  if (may_be_in_log) in.lose_leader();
  in.answer_of_session({machine::session_status::no_session, synod::log_index{7}, 1, {}});
  in.turn_for(std::chrono::milliseconds{30});
  if (may_be_in_log) {
    CHECK(begins(me.receive(), "-UNKNOWN"));
    return;
  }
  CHECK(me.receive().empty());
  while (in.behind.waiting.front().what[0] != std::byte(machine::session_verb::direct)) {
    in.behind.waiting.pop_front();  // closes the one session, opens another
    REQUIRE_FALSE(in.behind.waiting.empty());
  }
  in.answer_ok(2);
  CHECK(me.receive() == ":2\r\n");
}

TEST_CASE("clients: a request that is given up ends its session, not the service", "[server]") {
  client_limits limits = small_limits();
  limits.request_timeout = std::chrono::milliseconds{1500};
  world_with_a_session in{limits};
  client me{in};
  me.send("INCR a\r\n");
  in.behind.waiting.clear();  // nobody answers
  in.turn_for(std::chrono::milliseconds{1800});
  CHECK(begins(me.receive(), "-UNKNOWN"));
  REQUIRE(in.behind.waiting.size() == 1);
  CHECK(in.behind.waiting.front().what[0] == std::byte(machine::session_verb::close));
  me.send("INCR a\r\n");
  CHECK(in.behind.waiting.size() == 1);  // not before a late copy is shut out
  in.answer_of_session({machine::session_status::ok, synod::log_index{7}, 0, {}});
  REQUIRE(in.behind.waiting.size() == 2);
  CHECK(in.behind.waiting[0].what[0] == std::byte(machine::session_verb::direct));
  CHECK(in.behind.waiting[1].what[0] == std::byte(machine::session_verb::open));
}

TEST_CASE("clients: what replies a value is a request", "[server]") {
  world_with_a_session in;
  client me{in};
  me.send("GETSET a 2\r\nGET a\r\n");
  CHECK(in.sent().sequence == 1);
  in.lose_leader();
  for (std::uint64_t const sequence : {1u, 2u}) {
    in.answer_of_session({machine::session_status::reply_too_large, {7}, sequence, {}});
  }
  std::string const replies = me.receive();
  CHECK(begins(replies, "-TOOLARGE executed"));
  CHECK(replies.ends_with("\r\n-TRYAGAIN the reply was lost in a leader change\r\n"));
}

TEST_CASE("clients: a pipeline longer than the window has one deadline", "[server]") {
  client_limits limits = small_limits();
  limits.request_timeout = std::chrono::milliseconds{1000};
  world in{limits};
  client me{in};
  std::string pipeline;
  for (int i = 0; i < 20; ++i) pipeline += "INCR a\r\n";
  me.send(pipeline);
  in.turn_for(std::chrono::milliseconds{1300});
  std::string const replies = me.receive();
  CHECK(begins(replies, "-UNKNOWN"));
  CHECK(replies.ends_with("not executed\r\n"));
  CHECK(std::count(replies.begin(), replies.end(), '\n') == 20);
  CHECK(in.behind.taken == limits.max_outstanding);
  me.send("INCR a\r\n");
  CHECK(in.behind.taken == limits.max_outstanding + 1);
}

TEST_CASE("clients: SCAN stays out of the log", "[server]") {
  world in;
  client me{in};
  me.send("SET a 1\r\nSCAN 7 MATCH a*\r\n");
  REQUIRE(in.behind.waiting.size() == 1);
  in.answer_ok();
  CHECK_FALSE(in.behind.waiting.at(0).in_log);
  CHECK(in.behind.waiting.at(0).what[0] == std::byte(machine::kv_verb::scan));
}
