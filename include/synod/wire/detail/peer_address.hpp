// SPDX-License-Identifier: BSL-1.0
// Where nodes listen: HOST:PORT, and the list of all nodes of a cluster.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// A host name or a numeric address (IPv6 without brackets), and a port.
struct peer_address {
  std::string host;
  std::uint16_t port = 0;

  friend bool operator==(peer_address const&, peer_address const&) = default;
};

/// A node, where it is dialled, and its role.
struct peer_location {
  node_id node;
  peer_address at;
  bool learner = false;       ///< it has the log and serves clients, but neither votes nor leads
  std::uint8_t priority = 0;  ///< a leader hands over to a voter with a higher one

  friend bool operator==(peer_location const&, peer_location const&) = default;
};

/// "HOST:PORT", with brackets around an IPv6 address.
inline std::string to_text(peer_address const& a) {
  bool const brackets = a.host.find(':') != std::string::npos;
  return (brackets ? "[" + a.host + "]" : a.host) + ":" + std::to_string(a.port);
}

/// As `parse_peers` reads them.
inline std::string text_of_peers(std::vector<peer_location> const& nodes) {
  std::string list;
  for (peer_location const& each : nodes) {
    if (!list.empty()) list += ',';
    list += std::to_string(each.node.value) + "=" + to_text(each.at);
    if (each.learner) list += "/learner";
    if (each.priority != 0) list += "/priority=" + std::to_string(each.priority);
  }
  return list;
}

/// "1, 2, 3, learner 4": the nodes by their ids, in order; of so many that it would be longer than
/// 64 characters, their number and a hash.
template <int = 0>  // so that only its callers compile it
std::string list_of(std::vector<peer_location> nodes) {
  std::sort(nodes.begin(), nodes.end(),
            [](peer_location const& a, peer_location const& b) { return a.node < b.node; });
  std::string list;
  std::uint64_t hash = 0;
  for (peer_location const& each : nodes) {
    if (!list.empty()) list += ", ";
    list += (each.learner ? "learner " : "") + std::to_string(each.node.value);
    hash = mix64(hash ^ each.node.value) + (each.learner ? 1 : 0);
  }
  if (list.size() <= 64) return list;
  return std::to_string(nodes.size()) + " nodes with hash " + std::to_string(hash);
}

/// Reads "name:7001", "10.0.0.1:7001" or "[::1]:7001". Port 0 is allowed: the system chooses.
/// Errors (`bad_input`, the place an offset): no host, no port, a port beyond 65535, an IPv6
/// address without brackets, a URL, a list.
inline result<peer_address> parse_peer_address(std::string_view text) {
  auto const bad = [](char const* what, std::size_t at) {
    return synod::error{errc::bad_input, what, at};
  };
  if (std::size_t const at = text.find_first_of("/,"); at != std::string_view::npos) {
    return bad("address: expected one HOST:PORT, not a URL or a list", at);
  }
  std::size_t const colon = text.rfind(':');
  if (colon == std::string_view::npos) return bad("address: no ':PORT'", text.size());
  std::string_view host = text.substr(0, colon);
  bool const brackets = host.size() >= 2 && host.front() == '[' && host.back() == ']';
  if (brackets) host = host.substr(1, host.size() - 2);
  if (host.find_first_of(brackets ? "[]" : ":[]") != std::string_view::npos) {
    return bad("address: an IPv6 address needs brackets, as in [::1]:7001", 0);
  }
  if (host.empty()) return bad("address: no host", 0);

  std::string_view const digits = text.substr(colon + 1);
  if (digits.empty()) return bad("address: no port", text.size());
  std::uint32_t port = 0;
  for (std::size_t i = 0; i < digits.size(); ++i) {
    if (digits[i] < '0' || digits[i] > '9') {
      return bad("address: the port is not a number", colon + 1 + i);
    }
    port = port * 10 + static_cast<std::uint32_t>(digits[i] - '0');
    if (port > 65535) return bad("address: the port exceeds 65535", colon + 1);
  }
  return peer_address{std::string(host), static_cast<std::uint16_t>(port)};
}

namespace detail {

/// Calls `each(text)` with what stands between the commas, until one gives what is wrong with it.
/// Gives that, with the place: "entry 2: '10.0.0.2': address: no ':PORT'".
template <class Each>
std::optional<std::string> read_entries(std::string_view list, Each&& each) {
  if (list.find_first_of("; ") != std::string_view::npos) return "separate nodes by commas only";
  for (std::size_t place = 1;; ++place) {
    std::size_t const comma = list.find(',');
    std::string_view const text = list.substr(0, comma);
    if (std::optional<std::string> const wrong = each(text)) {
      return "entry " + std::to_string(place) + ": '" + std::string(text) + "': " + *wrong;
    }
    if (comma == std::string_view::npos) return std::nullopt;
    list.remove_prefix(comma + 1);
  }
}

/// Reads what follows an address: "/learner", or "/priority=1" to "/priority=9".
inline bool read_role(std::string_view text, peer_location& into) {
  constexpr std::string_view priority = "/priority=";
  if (text.size() == priority.size() + 1 && text.starts_with(priority)) {
    into.priority = static_cast<std::uint8_t>(text.back() - '0');
    return into.priority <= 9;
  }
  into.learner = text == "/learner";
  return into.learner || text.empty();
}

/// Reads one entry of a list of nodes. Gives what is wrong, in words, and otherwise nothing.
inline std::optional<std::string> read_peer(std::string_view entry, peer_location& into) {
  std::size_t digits = 0;
  std::uint64_t id = 0;
  while (digits < entry.size() && digits < 19 && entry[digits] >= '0' && entry[digits] <= '9') {
    id = id * 10 + static_cast<std::uint64_t>(entry[digits++] - '0');
  }
  if (digits == 0 || digits == entry.size() || entry[digits] != '=') return "not ID=HOST:PORT";
  if (id == 0) return "ids begin at 1";
  entry.remove_prefix(digits + 1);
  if (entry.find("://") != entry.npos) return "ID=HOST:PORT, not a URL";
  std::size_t const slash = std::min(entry.find('/'), entry.size());
  auto const at = parse_peer_address(entry.substr(0, slash));
  if (!at) return at.error().what;
  into = {{id}, *at};
  if (read_role(entry.substr(slash), into)) return std::nullopt;
  return "the address may be followed by /learner, or by /priority= and a number from 0 to 9";
}

}  // namespace detail

/// Voters and learners of a plain service.
inline constexpr std::size_t max_service_nodes = 16;

/// Reads "1=10.0.0.1:7001,2=10.0.0.2:7001": at most `max_nodes`, each id (from 1 on) and each
/// address once; port 0 only where there is no other node that must know it. An address may be
/// followed by
/// "/learner" or by "/priority=1" (up to 9). Gives what is wrong, in words,
/// and otherwise nothing.
[[nodiscard]] inline std::optional<std::string> parse_peers(
    std::string_view text, std::vector<peer_location>& nodes,
    std::size_t max_nodes = max_group_size) {
  nodes.clear();
  auto wrong =
      detail::read_entries(text, [&](std::string_view entry) -> std::optional<std::string> {
        peer_location one;
        if (auto unreadable = detail::read_peer(entry, one)) return unreadable;
        for (peer_location const& other : nodes) {
          if (other.node == one.node)
            return "node " + std::to_string(one.node.value) + " is named twice";
          if (other.at == one.at) return "the address is named twice";
        }
        nodes.push_back(one);
        return std::nullopt;
      });
  if (wrong) return wrong;
  if (nodes.size() > max_nodes) return "more than " + std::to_string(max_nodes) + " nodes";
  if (std::all_of(nodes.begin(), nodes.end(), [](auto const& each) { return each.learner; })) {
    return "nobody votes";
  }
  for (peer_location const& each : nodes) {
    if (nodes.size() > 1 && each.at.port == 0) {
      return "node " + std::to_string(each.node.value) + ": port 0: the others must know the port";
    }
  }
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::adapters
