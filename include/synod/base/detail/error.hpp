// SPDX-License-Identifier: BSL-1.0
// What went wrong: for programs, for people, and where.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

/// What went wrong, for programs; `error::what` says it for people.
enum class errc : std::uint8_t {
  ok,
  bad_option,        ///< an option out of its range
  bad_recovered,     ///< storage handed out a state no core can have left there
  bad_input,         ///< malformed bytes, text or numbers from outside
  too_large,         ///< beyond a stated limit
  duplicate,         ///< named twice
  unknown,           ///< names nothing
  empty,             ///< nothing where at least one is needed
  not_empty,         ///< already holds what was to be founded
  exhausted,         ///< the allocator or a fixed capacity is used up
  corrupt,           ///< a checksum or a length does not agree
  write_failed,      ///< storage could not make a write durable
  broken_invariant,  ///< a core found itself in a state that its rules exclude
  removed,           ///< the node belongs to its group no more
  misuse,            ///< the program broke a contract: only contract handlers see it
  refused,           ///< a core cannot take the request in its present state
};

constexpr char const* name_of(errc code) noexcept {
  constexpr char const* names[] = {"ok",
                                   "bad_option",
                                   "bad_recovered",
                                   "bad_input",
                                   "too_large",
                                   "duplicate",
                                   "unknown",
                                   "empty",
                                   "not_empty",
                                   "exhausted",
                                   "corrupt",
                                   "write_failed",
                                   "broken_invariant",
                                   "removed",
                                   "misuse",
                                   "refused"};
  return names[static_cast<int>(code)];
}

/// An error and its place: the offset of a byte, the number of an element, an index of the log;
/// which one, `what` says.
struct [[nodiscard]] error {
  errc code = errc::ok;
  char const* what = "";
  std::uint64_t place = 0;

  /// Whether the place says anything: 0 does only in input, as its first byte or element.
  constexpr bool has_place() const noexcept {
    return place != 0 || code == errc::bad_input || code == errc::corrupt;
  }

  friend constexpr bool operator==(error const& a, error const& b) noexcept {
    return a.code == b.code && a.place == b.place;
  }

  /// `ring: two nodes of one name (1)`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, error const& one) {
    if (one.code == errc::ok) return out << "no error", out;
    out << one.what;
    if (one.has_place()) out << " (" << one.place << ")";
    return out;
  }
};

}  // namespace synod::inline SYNOD_ABI
