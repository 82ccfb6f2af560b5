// SPDX-License-Identifier: BSL-1.0
// Keeps commands out of a proposal, and responds to them, as for those that add data at a limit.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/caller_stamp.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/replica/detail/answer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline bool has_verb(std::span<std::byte const> entry, machine::session_verb verb) noexcept {
  return !entry.empty() && entry.front() == static_cast<std::byte>(verb);
}

/// The request in the entry, if it may add data. The retry of an executed one does not.
std::optional<machine::session_request> growing_request(std::span<std::byte const> entry,
                                                        auto const& sessions,
                                                        auto const& is_allowed) {
  auto const request = machine::detail::request_in(entry);
  if (!request || is_allowed(request->command) || sessions.has_reply(*request)) return std::nullopt;
  return request;
}

void reject_entry(std::uint32_t offset, machine::session_request const& request,
                  machine::session_status why, auto const& respond,
                  std::span<std::byte const> inner = {}) {
  machine::session_response const response{why, request.session, request.sequence, inner};
  std::vector<std::byte> bytes(encoded_size(response));
  (void)encode(response, bytes);
  respond(answer{outcome::response, offset, bytes, refusal::stopped, {}});
}

/// Returns the entries before the first that `rejects(offset, entry, bytes admitted so far)`, which
/// responds to those itself. The result is a prefix, which ordered calls rely on.
payload admitted_prefix(payload entries, auto const& rejects, auto const& respond) {
  std::uint32_t admitted = 0;
  std::size_t bytes = 0;
  std::uint32_t offset = 0;
  for (payload_reader each{entries}; !each.done(); ++offset) {
    auto const entry = each.next();
    if (rejects(offset, entry, bytes)) continue;
    if (admitted == offset) {
      ++admitted;
      bytes += framed_bytes(entry.size());
    } else {
      respond(answer{outcome::superseded, offset, {}, refusal::stopped, {}});  // is sent again
    }
  }
  return {entries.bytes.first(bytes), admitted};
}

/// Returns the entries that may be proposed, and calls `respond(answer)` for the others.
/// `decide(bytes admitted so far)` returns `done`, `over_quota`, `disk_full` or `log_full`.
payload filter_proposal(payload entries, auto const& sessions, auto const& is_allowed,
                        auto const& decide, auto const& respond) {
  auto const rejects = [&](std::uint32_t offset, std::span<std::byte const> entry,
                           std::size_t bytes) {
    auto const request = runtime::growing_request(entry, sessions, is_allowed);
    call_status const status = request ? decide(bytes) : call_status::done;
    if (!request || status == call_status::done) return false;
    auto const why = status == call_status::over_quota ? machine::session_status::over_quota
                                                       : machine::session_status::disk_full;
    std::array const mark{std::byte{1}};
    auto const cause = std::span{mark}.first(status == call_status::log_full ? 1 : 0);
    runtime::reject_entry(offset, *request, why, respond, cause);
    return true;
  };
  return runtime::admitted_prefix(entries, rejects, respond);
}

}  // namespace synod::inline SYNOD_ABI::runtime
