// SPDX-License-Identifier: BSL-1.0
// What a node asks about the requests of remote clients, before it serves them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct client_identity {
  std::vector<std::string> names;  ///< in its certificate; none without TLS
  std::string address;
  std::uint64_t id = 0;  ///< of all its names; it owns sessions and leases
  bool is_administrator = false;
  std::string last_audited{};  ///< so that retries and further pages make no further line
  instant audited_at{};
};

struct access_decision {
  bool is_allowed = false;
  bool is_administrative = false;  ///< it gets an audit line even if it is allowed
  /// The state machine denies the command if its state makes it administrative, or if one of the
  /// `leases` belongs to another client.
  bool is_restricted = false;
  std::vector<lease_id> leases{};
  std::string missing{};  ///< what a denied client lacks
};

/// Whether some clients are no administrators, under `service_options` or `sharded_options`.
bool restricts_clients(auto const& o) {
  for (std::string const& name : o.administrators) {
    if (name == "*") return false;
  }
  return o.tls != nullptr;
}

/// A call is an encoded command or query.
class access_rules {
 public:
  virtual access_decision decide(client_identity const& who,
                                 std::span<std::byte const> call) const {
    bool const is_reserved = is_administrative(call);
    return {who.is_administrator || !is_reserved, is_reserved, !who.is_administrator};
  }
  /// Whether it may change the nodes and the limits, or else list the limits.
  virtual bool may_manage(client_identity const& who, bool changes) const {
    return who.is_administrator || !changes;
  }
  /// For the audit line of such a denial.
  virtual std::string missing_to_manage(bool /*changes*/) const { return "an administrator"; }
  /// For an audit line: the call's name, and any fields.
  virtual std::string describe(std::span<std::byte const>) const { return "call"; }
  /// Whether the state machine may see who calls.
  virtual bool takes_stamps() const { return false; }

 protected:
  ~access_rules() = default;

  virtual bool is_administrative(std::span<std::byte const>) const { return false; }
};

/// ` name="value"`, with at most 200 bytes of the value. No text can pass for another field or
/// line.
inline std::string audit_field(std::string_view name, std::string_view value) {
  constexpr std::size_t max_bytes = 200;
  std::string quoted;
  for (char const c : value.substr(0, max_bytes)) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return " " + std::string{name} + "=\"" + single_line(quoted) +
         (value.size() > max_bytes ? "\"..." : "\"");
}

/// `action` may be followed by fields. `missing` is what a denied client lacks.
inline std::string audit_line(std::uint64_t unix_ms, client_identity const& who, bool is_allowed,
                              std::string const& action, std::string const& missing) {
  return "audit: time=" + synod::detail::status_report::time_text(unix_ms) +
         audit_field("client", who.names.empty() ? "" : who.names.front()) +
         " address=" + who.address + (is_allowed ? " access=allowed" : " access=denied") +
         " action=" + action + (missing.empty() ? "" : audit_field("needs", missing));
}

}  // namespace synod::inline SYNOD_ABI::runtime
