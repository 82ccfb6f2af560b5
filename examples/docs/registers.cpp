// The snippets of docs/without-a-log.md: three nodes in one process share a number.
#include <deque>
#include <iostream>
#include <optional>
#include <utility>

#include "synod/caspaxos.hpp"

namespace caspaxos = synod::caspaxos;
using stored = caspaxos::record<int>;

// begin transport
struct packet {
  synod::node_id from, to;
  caspaxos::message<int> what;
};
std::deque<packet> network;  // here: one process

struct transport {
  synod::node_id self;
  void send(synod::node_id to, caspaxos::message<int> const& what) noexcept {
    network.push_back({self, to, what});
  }
};
// end transport

// begin store
class store : public synod::completes_writes {
 public:
  // Counts this start, and has the number on disk before it returns.
  synod::result<synod::recovered_record<stored>> recover() {
    return synod::recovered_record<stored>{life_ = next(life_), held_};
  }
  // Replaces the record: all of it, or nothing.
  void write(stored const& record, synod::payload, synod::write_id id) noexcept {
    held_ = record;
    written_ = complete(id);
  }
  // Which write is on disk by now. Each is reported once.
  std::optional<synod::completion> poll(synod::instant) noexcept {
    return std::exchange(written_, std::nullopt);
  }

 private:
  synod::life life_;
  stored held_;
  std::optional<synod::completion> written_;
};
// end store

int main() {
  // begin start
  using node = caspaxos::replicated_register<int, store, transport>;
  caspaxos::options options;
  for (std::uint64_t id = 1; id <= 3; ++id) options.who.add_voter({id});
  synod::instant now;  // from a monotonic clock

  std::deque<store> disks(3);
  std::deque<node> nodes;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    options.self = {id};
    options.seed = id;
    nodes.push_back(node::bootstrap(options, disks[id - 1], transport{{id}}, now).value());
  }
  // end start

  int seats = 0;
  // begin change
  nodes[0].change([](int taken) { return taken + 2; },
                  [&](synod::reply<int> const& reply) {
                    std::cout << reply << '\n';  // 2, or the error
                    if (reply) seats = *reply;
                  },
                  synod::seconds(5), now);
  // end change

  auto const print = [](synod::reply<int> const& reply) { std::cout << reply.what() << '\n'; };
  // begin members
  synod::membership two;  // node 3 leaves
  two.add_voter({1});
  two.add_voter({2});
  nodes[0].change_members(two, print, synod::seconds(5), now);
  // end members
  // begin erase
  nodes[0].erase(print, synod::seconds(5), now);
  // end erase

  // begin loop
  while (!network.empty()) {
    packet const next = network.front();
    network.pop_front();
    nodes[next.to.value - 1].receive(next.from, next.what, now);
  }
  // end loop
  return seats == 2 && nodes[1].config().who == two && nodes[1].config().is_erased ? 0 : 1;
}
