// The snippets of docs/contract.md: three Raft cores driven by hand, without `replica`.
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iostream>
#include <optional>
#include <utility>
#include <vector>

#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"

// begin policies
struct my_wire {
  struct message {
    std::uint16_t version = 0;
    synod::raft::message body;
  };
  static message make(synod::raft::message const& f) noexcept { return {1, f}; }
  static synod::raft::message const* read(message const& m) noexcept {
    return m.version == 1 ? &m.body : nullptr;  // null: nothing that a core of ours can have sent
  }
};

struct my_raft : synod::raft::with<synod::option::storage<synod::memory_log>,
                                   synod::option::message<my_wire>> {};
using core = synod::raft::core<my_raft>;
// end policies

struct packet {
  synod::node_id from, to;
  core::message what;
  std::vector<std::byte> bytes;
  std::uint32_t entries = 0;
};
std::deque<packet> network;

struct node {
  struct held_message {
    synod::node_id to;
    synod::sealed<core::message> what;
  };

  synod::node_id self;
  synod::memory_log log;
  core raft;
  synod::payload at_hand;  // of the event that is being stepped
  std::deque<held_message> held;
  synod::log_index committed;
  std::optional<synod::log_position> proposed;
  std::optional<synod::node_id> leader;

  // begin host
  void write(synod::log_batch const& batch, synod::write_id id) noexcept {
    log.write(batch, at_hand, id);
  }
  void send(synod::node_id to, synod::sealed<core::message> const& what) noexcept {
    held.push_back({to, what});
  }
  void decided(synod::log_index upto) noexcept { committed = upto; }
  void stopped(synod::error why) noexcept { std::cerr << why.what << '\n'; }
  synod::memory_log const& storage() noexcept { return log; }
  void appended(synod::ticket, synod::log_position first) noexcept { proposed = first; }
  void refused(synod::ticket, synod::refusal, std::optional<synod::node_id> who) noexcept {
    leader = who;
  }
  // end host

  // begin start
  // Only once per disk: a wiped one has lost its votes, and is a new node.
  bool found(synod::membership const& founders) {
    return static_cast<bool>(log.bootstrap(founders));
  }

  bool start(synod::instant now) {
    auto const recovered = log.recover();
    if (!recovered) return false;
    auto started = core::start({.self = self}, *recovered, now);
    if (!started) return false;
    raft = *started;
    return true;
  }
  // end start

  // begin step
  template <class Event>
  void step(Event const& event, synod::instant now, synod::payload entries = {}) {
    at_hand = entries;
    raft.step(event, now, *this);
    at_hand = {};
  }
  // end step

  // begin durable
  void sync(synod::instant now) {
    while (auto const done = log.poll(now)) step(synod::persisted{*done}, now);
    while (!held.empty()) {  // oldest first
      core::message const* const open = held.front().what.open(raft.durable_upto());
      if (open == nullptr) return;  // its write is not on disk yet
      transmit(held.front().to, *open);
      held.pop_front();
    }
  }
  // end durable

  // begin payload
  void transmit(synod::node_id to, core::message const& what) {
    packet p{self, to, what, {}, 0};
    if (std::optional<synod::entry_run> const which = core::payload_of(what)) {
      std::optional<synod::payload> const entries = log.read(*which);
      if (!entries) return;  // truncated meanwhile: drop it
      p.bytes.assign(entries->bytes.begin(), entries->bytes.end());
      p.entries = entries->entries;
    }
    network.push_back(std::move(p));
  }
  // end payload
};

// begin core_host
struct no_network {
  void send(synod::node_id, core::message const&, synod::payload) noexcept {}
};
struct listener {  // the effects that are neither writes nor messages
  synod::log_index committed;
  void decided(synod::log_index upto) noexcept { committed = upto; }
  void appended(synod::log_position) noexcept {}
  void refused(synod::refusal, std::optional<synod::node_id>) noexcept {}
  void read_ready(synod::ticket, synod::log_index) noexcept {}
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept {}
};

// A group of one elects itself, and commits its first entry.
synod::log_index lead_alone(core const& started, synod::memory_log& log, synod::instant now) {
  synod::core_host<core, synod::memory_log, no_network> host{started, log, {}};
  listener effects;
  host.step(synod::timer_expired{}, {}, now, effects);
  host.complete_writes(now, effects);
  return effects.committed;
}
// end core_host

// begin wide
struct wide : synod::raft::with<synod::option::storage<synod::sized_memory_log<9>>,
                                synod::option::max_members<9>> {};
using wide_core = synod::raft::core<wide>;
// end wide
static_assert(synod::log_protocol<wide_core>);

int main() {
  node alone;
  synod::membership one;
  one.add_voter(alone.self = {1});
  if (!alone.found(one) || !alone.start({})) return 1;
  if (lead_alone(alone.raft, alone.log, {}) != synod::log_index{2}) return 5;

  synod::membership founders;
  std::array<node, 3> nodes;
  for (std::size_t i = 0; i < 3; ++i) founders.add_voter(nodes[i].self = {i + 1});
  synod::instant now;
  for (node& n : nodes) {
    if (!n.found(founders) || !n.start(now)) return 1;
  }

  // begin loop
  auto const turn = [&] {
    now = now + synod::milliseconds(1);
    for (node& n : nodes) {
      if (auto const due = n.raft.next_deadline(); due && *due <= now)
        n.step(synod::timer_expired{}, now);
      n.sync(now);
    }
    for (; !network.empty(); network.pop_front()) {
      packet const& p = network.front();
      node& to = nodes[p.to.value - 1];
      to.step(synod::received<core::message>{p.from, p.what, p.entries, p.bytes.size()}, now,
              {p.bytes, p.entries});
    }
  };
  // end loop
  auto const leads = [](node const& n) { return n.raft.leadership().leads; };
  for (int i = 0; i < 20'000 && !leads(nodes[0]) && !leads(nodes[1]) && !leads(nodes[2]); ++i)
    turn();
  node& first = leads(nodes[0]) ? nodes[0] : leads(nodes[1]) ? nodes[1] : nodes[2];

  // begin propose
  std::array<std::byte, 5> const command{};
  std::array<std::byte, synod::framed_bytes(5)> framed{};
  synod::frame_entry(command, framed.data());
  first.step(synod::propose{.id = {1}, .count = 1, .bytes = framed.size()}, now, {framed, 1});
  if (!first.proposed) {
    std::cerr << "refused: it is in no log\n";
    return 2;
  }
  // end propose

  // begin outcome
  synod::log_position const at = *first.proposed;
  for (int i = 0; i < 20'000 && first.committed < at.index; ++i) turn();
  if (first.committed < at.index) {
    std::cerr << "unknown: it may be committed later\n";
    return 3;
  }
  if (first.log.run_at(at.index)->first.ballot != at.ballot) {
    std::cerr << "lost: another leader's entry is there\n";
    return 4;
  }
  std::cout << "committed at " << at << '\n';  // index 3 of term 1
  // end outcome
  return 0;
}
