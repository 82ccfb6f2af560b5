// The snippets of docs/replica.md: three replicas in one process, and a client of theirs.
#include <array>
#include <cstdint>
#include <iostream>
#include <optional>
#include <span>
#include <string>
#include <vector>

// begin headers
#include "synod/machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/raft.hpp"
#include "synod/replica.hpp"
#include "synod/service/exactly_once_client.hpp"

using namespace synod;
// end headers

// begin machine
struct pin {
  std::string note;
};
struct newest {};

struct board {
  using calls = synod::calls<pin, newest>;
  std::vector<std::string> notes;

  std::uint64_t apply(pin const& p) { return notes.push_back(p.note), notes.size(); }
  std::string query(newest const&) const { return notes.empty() ? "" : notes.back(); }
};
using typed = typed_machine<board>;           // its commands and answers as bytes
using replicated = machine::sessions<typed>;  // each command once, however often it is sent
// end machine

// begin answers
// Waits for the response to one request at a time.
struct listener {
  ticket expected;
  std::optional<answer> received;
  std::vector<std::byte> response;

  void on_answer(ticket id, answer const& what) noexcept {
    if (id != expected) return;  // for an abandoned request

    // The replica reuses the bytes of the response.
    response.assign(what.response.begin(), what.response.end());
    received = what;
    received->response = response;
  }
};
// end answers

// begin types
struct my_raft : raft::with<option::storage<memory_log>> {};
using core = raft::core<my_raft>;
using network = loopback<core::message, true>;  // true: it carries forwarded requests
using node = replica<core, network::endpoint, replicated, listener>;
// end types

// begin large
void save_elsewhere(node& one) {
  if (!one.snapshot_due() || !one.begin_snapshot()) return;
  auto const bytes = snapshot_of(one.machine());  // normally in a child process
  one.add_to_snapshot(bytes, bytes.size());       // in parts of any length
}
// end large

int main() {
  // begin start
  std::array<node_id, 3> const names{{{1}, {2}, {3}}};
  network net{names};
  listener responses;
  std::array<memory_log, 3> logs;
  std::vector<node> nodes;
  instant now;
  membership who;
  for (node_id const n : names) who.add_voter(n);

  replica_options options;
  options.batch_delay = microseconds(200);
  options.snapshot_entries = 1'000;
  for (std::size_t i = 0; i < 3; ++i) {
    if (!logs[i].bootstrap(who)) return 1;  // once per disk, not at every start
    auto started = node::start({.self = names[i], .seed = i}, logs[i], net.endpoint_of(names[i]),
                               replicated{}, responses, now, options);
    if (!started) {
      std::cerr << started.error() << '\n';
      return 1;
    }
    nodes.push_back(std::move(started).value());
  }
  // end start

  // begin drive
  auto const turn = [&] {
    now = now + milliseconds(1);
    for (std::size_t i = 0; i < 3; ++i) {
      nodes[i].poll(now);
      while (auto const got = net.take(names[i])) {
        nodes[i].receive(got->from, got->message, got->payload, now);
      }
      while (auto const got = net.take_forwarded(names[i])) {
        nodes[i].receive(got->from, got->what, got->bytes, now);
      }
    }
  };
  // end drive

  // begin attempt
  // Sends a request to the next node, and waits a second at most for what becomes of it.
  auto const attempt = [&](auto const& send) {
    responses.received.reset();
    responses.expected = {responses.expected.value + 1};
    send(nodes[static_cast<std::size_t>(responses.expected.value % 3)]);
    instant const latest = now + seconds(1);
    do turn();
    while (!responses.received && now < latest);
    return responses.received;
  };
  // end attempt

  // begin command
  std::array<std::byte, 64> bytes;
  auto size = typed::encode_whole_call(pin{"hello"}, bytes).value();
  exactly_once_client client;  // opens a session and encodes the proposals
  client.begin(std::span{bytes}.first(size));
  for (instant const latest = now + seconds(10); client.waits() && now < latest;) {
    auto const last_answer =
        attempt([&](node& to) { to.propose(responses.expected, client.next(), now); });
    last_answer ? client.on_answer(*last_answer) : client.no_answer();
  }
  client.give_up();  // if it is still pending
  if (client.now() != exactly_once_client::state::done) {
    bool const never = client.now() == exactly_once_client::state::not_done;
    std::cerr << (never ? "not done\n" : "outcome unknown\n");
    return 2;
  }
  std::cout << typed::decode_answer<pin>(client.response()).value() << " on the board\n";  // 1
  // end command

  // begin query
  size = typed::encode_whole_call(newest{}, bytes).value();
  std::optional<answer> last_answer;
  for (instant const latest = now + seconds(10); now < latest;) {
    last_answer =
        attempt([&](node& to) { to.query(responses.expected, std::span{bytes}.first(size), now); });
    if (last_answer && last_answer->what == outcome::response)
      break;  // else ask again: it changes nothing
  }
  if (!last_answer || last_answer->what != outcome::response) return 3;
  std::cout << typed::decode_answer<newest>(last_answer->response).value() << '\n';  // hello
  // end query

  for (int i = 0; i < 500; ++i) turn();  // the followers hear of it
  // begin snapshot
  node& first = nodes[0];
  if (!first.take_snapshot(now)) return 4;  // nothing to take, or one is on its way
  replica_counters const c = first.counters();
  std::cout << c.snapshots_taken << " snapshot, " << c.applied << " applied\n";
  // end snapshot
  save_elsewhere(first);
  // begin print
  std::cout << first.core() << '\n';  // id 1, follower of 3, term 1, log 1..6, commit 6
  // end print
  return c.snapshots_taken == 1 && first.machine().inner().value().notes.size() == 1 ? 0 : 5;
}
