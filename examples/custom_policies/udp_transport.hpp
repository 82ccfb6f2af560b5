// The transport: one checksummed UDP datagram per message, on the loopback address.
#pragma once

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "descriptor.hpp"
#include "envelope.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/reflect/frame.hpp"

using address_book = std::map<synod::node_id, sockaddr_in>;

struct datagram {
  synod::node_id from, to;
  envelope message;
  std::span<std::byte const> entries;
};
BOOST_HANA_ADAPT_STRUCT(datagram, from, to, message, entries);

class udp_transport {
 public:
  static constexpr std::size_t max_payload_bytes = 1024;

  /// Binds a free port and lists it in `addresses` for as long as the socket is open.
  udp_transport(synod::node_id self, address_book& addresses)
      : self_(self), addresses_(addresses), socket_(::socket(AF_INET, SOCK_DGRAM, 0), "socket") {
    ::fcntl(socket_.get(), F_SETFD, FD_CLOEXEC);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const raw = reinterpret_cast<sockaddr*>(&address);
    if (::bind(socket_.get(), raw, size) != 0 || ::getsockname(socket_.get(), raw, &size) != 0) {
      throw std::system_error(errno, std::generic_category(), "bind");
    }
    addresses_[self] = address;
  }
  ~udp_transport() { addresses_.erase(self_); }

  // begin send
  // Any failure counts as message loss: the core retransmits.
  void send(synod::node_id to, envelope const& message, synod::payload data) noexcept {
    auto const peer = addresses_.find(to);
    auto const size = synod::encode_frame(version, datagram{self_, to, message, data.bytes}, out_);
    if (peer == addresses_.end() || !size) return;
    ::sendto(socket_.get(), out_.data(), *size, MSG_DONTWAIT,
             reinterpret_cast<sockaddr const*>(&peer->second), sizeof peer->second);
  }
  // end send

  /// Returns the next intact datagram for this node. Its entries are valid until the next call.
  std::optional<datagram> receive() {
    for (;;) {
      auto const size = ::recv(socket_.get(), in_.data(), in_.size(), MSG_DONTWAIT);
      if (size < 0) return std::nullopt;
      auto const bytes = std::span(in_).first(static_cast<std::size_t>(size));
      auto const decoded = synod::decode_frame<datagram>(version, bytes, bytes.size());
      if (decoded && decoded->to == self_) return *decoded;
    }
  }

 private:
  static constexpr std::uint32_t version = 1;

  synod::node_id self_;
  address_book& addresses_;
  descriptor socket_;
  std::array<std::byte, max_payload_bytes + 400> in_{}, out_{};  // 400: frame and envelope
};
