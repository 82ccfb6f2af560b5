// SPDX-License-Identifier: BSL-1.0
// What stands between a connection and its socket where the network is not trusted. TLS by OpenSSL
// is in adapters/openssl; who does not use it needs none.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/byte_buffer.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// One side of an encrypted connection, without its socket.
class encrypted_stream {
 public:
  virtual ~encrypted_stream() = default;

  /// Takes bytes that came from the socket, and appends to `said` what the other side said by them.
  /// Gives why the connection cannot go on, in words, and otherwise nothing. Either way there may
  /// be more `to_send`.
  virtual std::optional<std::string> receive(std::span<std::byte const> bytes,
                                             byte_buffer& said) = 0;
  /// Whether the other side has shown who it is. Only then `send` and `end` may be called.
  virtual bool is_open() const noexcept = 0;
  /// Appends `said`, encrypted, to what is `to_send`.
  virtual void send(std::span<std::byte const> said) = 0;
  /// Tells the other side that nothing more comes.
  virtual void end() = 0;
  /// The common names, DNS names and URIs in the other side's certificate, once it is verified.
  virtual std::vector<std::string> peer_names() const { return {}; }
  /// Whether the other side may be the node at this host, which is empty if it is not known.
  virtual bool is_node_at(std::string const& /*host*/) const { return true; }
  /// Why the other side is no longer trusted; usually nothing. Call it about once a second.
  virtual std::optional<std::string> lost_trust() { return std::nullopt; }

  byte_buffer to_send;          ///< for the socket, which takes it from the front
  bool is_from_client = false;  ///< set by a node, whose peers go first
};

/// Who is at the other end of a connection.
enum class link_side : std::uint8_t {
  to_node,      ///< this side dialled a node
  from_node,    ///< a node dialled this one
  from_client,  ///< a client dialled this node
};

/// How a server accepts the clients of a public protocol such as HTTP.
struct accept_options {
  /// For ALPN, in order of preference, each preceded by its length. Must outlive the stream.
  std::string_view protocols{};
  /// A certificate that a client presents is verified either way.
  bool requires_certificate = true;
  /// Only with forward secrecy and authenticated encryption.
  bool allows_tls_1_2 = false;
};

/// Begins encrypted connections, in one thread. Its streams may outlive it.
class encryption {
 public:
  virtual ~encryption() = default;
  virtual std::unique_ptr<encrypted_stream> begin(link_side side) = 0;
  /// To be called now and then: whether anything is to be renewed.
  virtual void look() {}
  /// The earliest expiry in this side's certificate chain, in seconds since 1970; 0: it has none.
  virtual std::uint64_t expires_at() const noexcept { return 0; }
  /// Likewise, the next expiry among the authorities that it trusts.
  virtual std::uint64_t authority_expires_at() const { return 0; }
  /// Reloads the settings now, changed or not, and reports the result. On failure it returns false
  /// and the previous settings stay in use.
  virtual bool reload_certificates() { return true; }
  /// Whether the last reload has failed.
  virtual bool is_outdated() const noexcept { return false; }
  /// Like `begin(link_side::from_client)`. An implementation may ignore the options.
  virtual std::unique_ptr<encrypted_stream> accept_client(accept_options const&) {
    return begin(link_side::from_client);
  }
  /// Like `begin(link_side::to_node)`, but it may resume the last session with that server, whose
  /// number is the caller's.
  virtual std::unique_ptr<encrypted_stream> resume(std::uint64_t /*server*/) {
    return begin(link_side::to_node);
  }
};

namespace detail {
/// The only event of TLS that is not a warning.
inline constexpr std::string_view certificates_reloaded = "tls: new certificates are in use";
}  // namespace detail

/// A stream for a new connection; none where there is no encryption.
inline std::unique_ptr<encrypted_stream> begin_stream(encryption* by, link_side side) {
  return by == nullptr ? nullptr : by->begin(side);
}

}  // namespace synod::inline SYNOD_ABI::adapters
