// SPDX-License-Identifier: BSL-1.0
// Mistakes of a host that would otherwise look like lost messages.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// For a message that is not `plausible`: whether that is only because its event omits a field that
/// it has no use for. Bad input never violates the contract of a host that sets both fields.
template <std::size_t N>
SYNOD_NOINLINE bool needs_no_omitted_field(raft::basic_message<N> const& message,
                                           std::uint32_t entries, std::uint64_t bytes,
                                           raft::message_type entries_also_in,
                                           bool installs_snapshots) noexcept {
  bool const lacks_entries = entries == omitted<std::uint32_t>;
  bool const lacks_bytes = bytes == omitted<std::uint64_t>;
  if (lacks_entries) entries = 0;
  if (plausible(message, entries, bytes, entries_also_in)) return true;
  SYNOD_EXPECTS(!lacks_entries || !plausible(message, message.count, bytes, entries_also_in),
                "raft: set received::entries to the number of entries that came with the message");
  SYNOD_EXPECTS(!lacks_bytes || !installs_snapshots ||
                    !plausible(message, entries, message.count, entries_also_in),
                "raft: set received::bytes to the size of the payload that came with the message");
  return false;
}

/// A policy without these fields still elects a leader, and seems to work.
template <class Messages, std::size_t N>
SYNOD_NOINLINE void expect_rare_fields(raft::basic_message<N> const& given,
                                       typename Messages::message const& made) noexcept {
  auto const& read = Messages::read(made);
  if (!read) return;  // the policy may accept only what others have sent
  raft::basic_message<N> const& back = *read;
  SYNOD_EXPECTS(back.who == given.who && back.kind == given.kind && back.commit == given.commit,
                "raft: the message policy loses `who`, `kind` or `commit`; see raft::write_fields");
  SYNOD_EXPECTS(
      given.type != raft::message_type::snapshot || chunk_in(back) == chunk_in(given),
      "raft: the message policy loses `number`, `count` or `total`; see raft::write_fields");
}

/// A core behind the `->` of a temporary result; see `derivable`.
template <class Base>
struct temporary_core : Base {
  using Base::Base;
  SYNOD_CALL_ON_RVALUE(members)
  SYNOD_CALL_ON_RVALUE(observe)
  SYNOD_CALL_ON_RVALUE(durable_upto)
};

}  // namespace synod::inline SYNOD_ABI::detail
