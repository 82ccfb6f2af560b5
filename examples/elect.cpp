// Three processes on this machine have one leader, and the next one when that is gone, over UDP:
//
//     synod-example-elect 1 7001 7002 7003     and the same with 2 and with 3
//
// Without arguments this process plays all three, and stops the first leader.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <list>
#include <optional>
#include <vector>

#include "synod/election.hpp"
#include "synod/reflect.hpp"

namespace election = synod::election;

struct packet {
  synod::node_id from;
  election::heartbeat what;
};

sockaddr_in local(std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  at.sin_port = htons(port);
  return at;
}

// begin transport
struct udp {
  int socket;
  synod::node_id self;
  std::vector<std::uint16_t> const* ports;

  void send(synod::node_id to, election::heartbeat const& what) noexcept {
    std::array<std::byte, 64> bytes;
    auto const size = synod::encode(packet{self, what}, bytes);
    sockaddr_in const at = local((*ports)[to.value - 1]);
    (void)::sendto(socket, bytes.data(), *size, 0, reinterpret_cast<sockaddr const*>(&at),
                   sizeof at);
  }
};
// end transport

synod::instant now() {
  auto const since = std::chrono::steady_clock::now().time_since_epoch();
  return {static_cast<std::uint64_t>(std::chrono::nanoseconds(since).count())};
}

// begin node
// A service keeps the ballot on its disk: adapters::file_record<ballot>.
using store = synod::memory_record<synod::ballot>;
using node = election::node<store, udp>;
// end node

struct process {
  int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  store disk;
  std::optional<node> member;

  std::uint16_t bind(std::uint16_t port) {
    sockaddr_in at = local(port);
    socklen_t size = sizeof at;
    if (::bind(socket, reinterpret_cast<sockaddr*>(&at), size) != 0) return 0;
    ::getsockname(socket, reinterpret_cast<sockaddr*>(&at), &size);
    return ntohs(at.sin_port);
  }
  void start(synod::node_id self, std::vector<std::uint16_t> const& ports) {
    // begin start
    election::options<> options{.self = self};
    for (std::uint64_t id = 1; id <= ports.size(); ++id) options.who.add_voter({id});
    auto const observe = [self](synod::leadership const& now) {
      if (now.leads)
        std::cout << "node " << self << " leads, in ballot " << now.ballot << std::endl;
    };
    member.emplace(node::start(options, disk, udp{socket, self, &ports}, observe, now()).value());
    // end start
  }
  void run() {
    std::array<std::byte, 64> bytes;
    for (ssize_t size; (size = ::recv(socket, bytes.data(), bytes.size(), 0)) > 0;) {
      auto const got =
          synod::decode<packet>(std::span(bytes).first(static_cast<std::size_t>(size)));
      if (got && member) member->receive(got->from, got->what, now());
    }
    if (member) member->poll(now());
  }
};

int main(int count, char** arguments) {
  std::vector<std::uint16_t> ports;
  for (int i = 2; i < count; ++i) {
    ports.push_back(static_cast<std::uint16_t>(std::atoi(arguments[i])));
  }
  std::list<process> here(count > 1 ? 1 : 3);
  if (count > 1) {
    std::uint64_t const self = std::strtoull(arguments[1], nullptr, 10);
    if (self == 0 || self > ports.size() || here.front().bind(ports[self - 1]) == 0) {
      std::cerr << "usage: synod-example-elect ID PORT...   (a free port for each node)\n";
      return 2;
    }
    here.front().start({self}, ports);
  } else {
    for (process& one : here) ports.push_back(one.bind(0));
    for (std::uint64_t id = 0; process & one : here) one.start({++id}, ports);
  }

  for (int leaders = 0; leaders < 2;) {
    ::poll(nullptr, 0, 1);
    for (process& one : here) {
      one.run();
      if (count > 1 || !one.member || !one.member->current().leads) continue;
      if (++leaders == 1) one.member.reset();  // it is gone
    }
  }
}
