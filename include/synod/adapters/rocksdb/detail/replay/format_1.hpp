// SPDX-License-Identifier: BSL-1.0
// Decodes the records of format 1 into today's. Format 1 stores a term and a vote in place of the
// hard state, and a list of voters in place of a membership. Everything else is unchanged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>

#include "synod/adapters/rocksdb/detail/records.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/raft/hard_state.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::format_1 {

inline constexpr std::uint32_t version = 1;

using voters = fixed_vector<node_id, 7>;

struct state {
  std::uint64_t secret = 0;
  std::uint64_t batch = 0;
  synod::life life;
  ballot term;
  std::optional<node_id> vote;
  log_position base;
  log_index last;
  std::uint64_t link = 0;
  std::uint64_t meta = 0;
  log_index commit;
};

struct meta {
  std::uint64_t snapshot = 0;
  log_position at;
  voters who;
  std::uint64_t bytes = 0;
  log_position configured_at;
  voters configured;
};

struct piece {
  std::uint64_t link = 0;
  log_position first;
  log_index last;
  std::uint8_t kind = 0;
  voters who;
  std::span<std::byte const> entries;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::format_1

BOOST_HANA_ADAPT_STRUCT(synod::adapters::detail::format_1::state, secret, batch, life, term, vote,
                        base, last, link, meta, commit);
BOOST_HANA_ADAPT_STRUCT(synod::adapters::detail::format_1::meta, snapshot, at, who, bytes,
                        configured_at, configured);
BOOST_HANA_ADAPT_STRUCT(synod::adapters::detail::format_1::piece, link, first, last, kind, who,
                        entries);

namespace synod::inline SYNOD_ABI::adapters::detail {
namespace format_1 {

/// Format 1 allowed a voter with id 0, which a membership cannot hold: that is `errc::unknown`.
inline result<membership> convert(voters const& old) {
  if (old.empty()) return membership{};
  return membership::make({old.begin(), old.end()});
}

inline result<state_record> convert(state const& old) {
  hard_state const hard = raft::term_and_vote{old.term, old.vote}.to_hard_state();
  return state_record{old.secret, old.batch, old.life, hard.words, old.base,
                      old.last,   old.link,  old.meta, old.commit};
}

inline result<meta_record> convert(meta const& old) {
  auto const who = convert(old.who);
  if (!who) return who.error();
  auto const configured = convert(old.configured);
  if (!configured) return configured.error();
  return meta_record{old.snapshot, old.at, *who, old.bytes, old.configured_at, *configured};
}

inline result<piece_record> convert(piece const& old) {
  auto const who = convert(old.who);
  if (!who) return who.error();
  return piece_record{old.link, old.first, old.last, old.kind, *who, old.entries};
}

/// How format 1 stores a record.
template <class Record>
struct layout : std::type_identity<Record> {};
template <>
struct layout<state_record> : std::type_identity<state> {};
template <>
struct layout<meta_record> : std::type_identity<meta> {};
template <>
struct layout<piece_record> : std::type_identity<piece> {};

}  // namespace format_1

/// Decodes a value of a database in format 1 or the current format. Checksums that the record
/// holds of other records remain those of the stored bytes.
template <class Record>
result<Record> decode_record(std::uint32_t format, table where, ::rocksdb::Slice const& value) {
  if (format != format_1::version) return unseal<Record>(where, value);
  using stored = typename format_1::layout<Record>::type;
  auto old = decode_frame<stored>(version_of(where, format), bytes_of(value), value.size());
  if constexpr (std::is_same_v<stored, Record>) {
    return old;
  } else {
    if (!old) return old.error();
    return format_1::convert(*old);
  }
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
