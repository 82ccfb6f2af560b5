// SPDX-License-Identifier: BSL-1.0
// The laws that `check_storage` tests, and its result.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

/// What a storage policy must guarantee. `statement_of` describes each law.
enum class storage_law : std::uint8_t {
  open,
  bootstrap,
  append,
  truncation,
  configurations,
  read,
  stale_read,
  fits,
  bytes_of,
  completion,
  boot_count,
  hard_state,
  recovery,
  durability,
  crash,
  snapshot_install,
  snapshot_keep,
  snapshot_read,
  snapshot_checksum,
  compaction,
};

namespace detail {

struct storage_law_text {
  char const* name;
  char const* statement;
};
inline constexpr storage_law_text storage_laws[] = {
    {"open", "a new store opens and is empty"},
    {"bootstrap", "bootstrap writes the first configuration, and only into an empty store"},
    {"append", "run_at shows exactly the entries written so far, as maximal runs"},
    {"truncation", "truncate_from removes that entry and all later ones, before the append"},
    {"configurations", "configuration_before returns the last configuration below an index"},
    {"read",
     "read returns the bytes written, less the skipped entries, valid until the next write"},
    {"stale_read", "read returns nothing unless the whole run is in the log with that term"},
    {"fits", "fits returns the longest readable range within the limit, and at least one entry"},
    {"bytes_of", "bytes_of returns the framed size of a range of entries"},
    {"completion", "poll reports every write exactly once, and next_completion says when to poll"},
    {"boot_count", "every recover returns a higher life than any before it"},
    {"hard_state", "recover returns the hard state of the last write"},
    {"recovery", "recover describes the stored log and claims no uncommitted entry"},
    {"durability", "a reopened store holds every completed write"},
    {"crash", "a crash leaves a prefix of whole writes that includes every completed one"},
    {"snapshot_install",
     "the last chunk installs a snapshot; later entries stay only if it matches"},
    {"snapshot_keep", "keep_snapshot stores a complete, newer snapshot and leaves the log alone"},
    {"snapshot_read", "read_snapshot returns bytes of the requested snapshot only"},
    {"snapshot_checksum", "a corrupt snapshot fails its write, and no later write completes"},
    {"compaction", "compact removes entries up to an index, but none beyond the snapshot"},
};
inline constexpr std::size_t storage_law_count = sizeof storage_laws / sizeof storage_laws[0];
static_assert(storage_law_count == static_cast<std::size_t>(storage_law::compaction) + 1);

}  // namespace detail

constexpr char const* name_of(storage_law law) noexcept {
  return detail::storage_laws[static_cast<std::size_t>(law)].name;
}
/// Returns the law as one sentence.
constexpr char const* statement_of(storage_law law) noexcept {
  return detail::storage_laws[static_cast<std::size_t>(law)].statement;
}

/// A call whose result contradicts a law.
struct storage_violation {
  storage_law law = storage_law::open;
  std::string call;  ///< for example `run_at(7)`
  std::string expected;
  std::string actual;
  std::string operation{};  ///< the last operation before the call
};

/// A law that a run did not test.
struct unexercised_law {
  storage_law law = storage_law::open;
  char const* reason = "";
};

/// The result of `check_storage`. Converts to true if no law was violated.
struct [[nodiscard]] storage_report {
  std::optional<storage_violation> violation;  ///< the first one, which ends the run
  std::vector<unexercised_law> not_exercised;
  std::uint64_t seed = 0;
  std::uint64_t disk = 0;        ///< the last disk used
  std::uint64_t operations = 0;  ///< on all disks together

  explicit operator bool() const noexcept { return !violation; }

  bool exercised(storage_law law) const noexcept {
    for (unexercised_law const& one : not_exercised) {
      if (one.law == law) return false;
    }
    return true;
  }

  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, storage_report const& report) {
    if (auto const& bad = report.violation) {
      out << "storage law '" << name_of(bad->law) << "' violated: " << statement_of(bad->law);
      out << "\n  after:    " << bad->operation.c_str();
      out << "\n  call:     " << bad->call.c_str();
      out << "\n  expected: " << bad->expected.c_str();
      out << "\n  actual:   " << bad->actual.c_str();
      out << "\n  seed " << report.seed << ", disk " << report.disk << ", operation "
          << report.operations;
      return out;
    }
    out << "storage check passed: " << report.operations << " operations, seed " << report.seed;
    for (unexercised_law const& one : report.not_exercised) {
      out << "\n  not exercised: " << name_of(one.law) << " (" << one.reason << ")";
    }
    return out;
  }
};

}  // namespace synod::inline SYNOD_ABI
