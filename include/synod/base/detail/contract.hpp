// SPDX-License-Identifier: BSL-1.0
// Contracts: what the programmer must keep.
//
// Misuse by the programmer (stepping a core that has not started, taking the value of an error)
// ends the program with one line on the standard error, or goes to a handler that the program
// installs, the only global of the library. Bad input from outside never does: it is answered with
// a `result`.
// Its names are public; its path is not.
#pragma once

#include <cstdio>
#include <source_location>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"

namespace synod::inline SYNOD_ABI {

/// What was violated, and where: in the caller's file, as far as the function that was misused
/// could know it.
struct contract_violation {
  /// The error whose value was taken; otherwise `errc::misuse` and what the contract is, in words.
  synod::error error;
  /// Empty where the caller is not known.
  char const* file = "";
  std::uint32_t line = 0;
  /// The name in a `named_error`, or empty. Valid only while the handler runs.
  char const* name = "";

  /// `main.cpp:7: ring: two nodes of one name (1)`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, contract_violation const& one) {
    if (one.line != 0) out << one.file << ":" << std::uint64_t{one.line} << ": ";
    out << one.error;
    if (*one.name != '\0') out << ": '" << one.name << "'";
    return out;
  }
};

/// Called on a contract violation, instead of printing it: it may log, or end the program in its
/// own way; when it returns, the program is aborted.
using contract_handler = void (*)(contract_violation const&);

namespace detail {

inline void print_violation(contract_violation const& one) noexcept {
  std::fflush(stdout);  // what the program has said before
  char place[32] = "";
  if (one.error.has_place()) {
    std::snprintf(place, sizeof place, " (%llu)", static_cast<unsigned long long>(one.error.place));
  }
  char name[128] = "";
  if (*one.name != '\0') std::snprintf(name, sizeof name, ": '%.120s'", one.name);
  if (one.line != 0) {
    std::fprintf(stderr, "%s:%u: %s%s%s\n", one.file, one.line, one.error.what, place, name);
  } else {
    std::fprintf(stderr, "synod: %s%s%s\n", one.error.what, place, name);
  }
}

SYNOD_SHARED inline contract_handler installed_contract_handler = print_violation;

[[noreturn]] SYNOD_COLD SYNOD_NOINLINE inline void violated(error const& what, char const* name,
                                                            std::source_location by) {
  installed_contract_handler(contract_violation{what, by.file_name(), by.line(), name});
  SYNOD_STD(abort)();
}
[[noreturn]] SYNOD_COLD SYNOD_NOINLINE inline void violated(error const& what,
                                                            std::source_location by) {
  violated(what, "", by);
}
[[noreturn]] SYNOD_COLD SYNOD_NOINLINE inline void violated(char const* what,
                                                            std::source_location by) {
  violated(error{errc::misuse, what, 0}, by);
}

}  // namespace detail

/// Installs the handler of the whole program and returns the previous one; null: that which prints
/// a line on the standard error, as at first. Not synchronised: install it before other threads use
/// the library.
inline contract_handler set_contract_handler(contract_handler handler) noexcept {
  contract_handler const previous = detail::installed_contract_handler;
  detail::installed_contract_handler = handler != nullptr ? handler : detail::print_violation;
  return previous;
}

}  // namespace synod::inline SYNOD_ABI

/// Checked in every build: the conditions that use it are cheap and guard memory or promises.
/// `caller` is the std::source_location of who called the function that has the contract.
#define SYNOD_EXPECTS_OF(caller, condition, what) \
  (static_cast<bool>(condition) ? void() : ::synod::detail::violated(what, caller))
/// The same where the caller is not known: it names this place.
#define SYNOD_EXPECTS(condition, what) \
  SYNOD_EXPECTS_OF(std::source_location::current(), condition, what)
