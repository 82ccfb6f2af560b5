// SPDX-License-Identifier: BSL-1.0
// Keeps the commands that add data out of a proposal, and responds to them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/replica/answer.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

inline bool has_verb(std::span<std::byte const> entry, machine::session_verb verb) noexcept {
  return !entry.empty() && entry.front() == static_cast<std::byte>(verb);
}

/// The request in the entry, if it may add data. The retry of an executed one does not.
std::optional<machine::session_request> growing_request(std::span<std::byte const> entry,
                                                        auto const& sessions,
                                                        auto const& is_allowed) {
  if (!has_verb(entry, machine::session_verb::request)) return std::nullopt;
  auto const request = decode<machine::session_request>(entry.subspan(1));
  if (!request || is_allowed(request->command) || sessions.has_reply(*request)) return std::nullopt;
  return *request;
}

void reject_entry(std::uint32_t offset, machine::session_request const& request,
                  machine::session_status why, auto const& respond) {
  std::array<std::byte, encoded_size(machine::session_response{})> bytes{};
  (void)encode(machine::session_response{why, request.session, request.sequence, {}}, bytes);
  respond(answer{outcome::response, offset, bytes, refusal::stopped, {}});
}

/// Returns the entries that may be proposed, and calls `respond(answer)` for the others. The result
/// is a prefix, which ordered calls rely on. `decide(bytes admitted so far)` returns `done`,
/// `over_quota` or `disk_full`. A legacy client cannot read a rejection: it is refused, and retries
/// until it times out.
payload filter_proposal(payload entries, auto const& sessions, auto const& is_allowed,
                        auto const& decide, auto const& respond, bool is_legacy = false) {
  std::uint32_t admitted = 0;
  std::size_t bytes = 0;
  std::uint32_t offset = 0;
  for (payload_reader each{entries}; !each.done(); ++offset) {
    auto const entry = each.next();
    auto const request = detail::growing_request(entry, sessions, is_allowed);
    call_status const status = request ? decide(bytes) : call_status::done;
    if (request && status != call_status::done) {
      if (is_legacy) {
        respond(refused(refusal::full));
        return {};
      }
      auto const why = status == call_status::over_quota ? machine::session_status::over_quota
                                                         : machine::session_status::disk_full;
      detail::reject_entry(offset, *request, why, respond);
    } else if (admitted == offset) {
      ++admitted;
      bytes += framed_bytes(entry.size());
    } else {
      respond(answer{outcome::superseded, offset, {}, refusal::stopped, {}});  // is sent again
    }
  }
  return {entries.bytes.first(bytes), admitted};
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
