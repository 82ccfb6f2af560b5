// SPDX-License-Identifier: BSL-1.0
// A token bucket: so much in the long run, and bursts of a known size.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/uint128.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

struct token_bucket_options {
  std::uint64_t tokens = 0;       ///< how many come
  any_duration per = seconds(1);  ///< in this time, evenly
  std::uint64_t capacity = 0;     ///< how many there can be: the greatest burst
};

/// Begins full. Whole numbers throughout: fractions of a token are kept, so that in any time
/// exactly `tokens × time / per` come, however often somebody looks and however long nobody does.
///
/// While the clock stands no token comes; after a step back they come on from the new time.
class token_bucket {
 public:
  /// Refuses a rate of zero or without end, and a capacity of zero.
  static constexpr result<token_bucket> make(token_bucket_options const& options) {
    if (options.tokens == 0)
      return error{errc::bad_option, "token_bucket: the rate must be positive"};
    if (options.per.ns == 0)
      return error{errc::bad_option, "token_bucket: the rate must be finite"};
    if (options.capacity == 0)
      return error{errc::bad_option, "token_bucket: the capacity must be positive"};
    return token_bucket{options};
  }

  /// Takes n tokens, or none where there are less.
  [[nodiscard]] constexpr bool try_take(instant now, std::uint64_t n = 1) noexcept {
    refill(now);
    if (tokens_ < n) return false;
    tokens_ -= n;
    return true;
  }

  constexpr std::uint64_t available(instant now) noexcept {
    refill(now);
    return tokens_;
  }

  /// When n tokens will be there, if nobody takes any: none where there can never be so many.
  constexpr std::optional<instant> ready_at(instant now, std::uint64_t n = 1) noexcept {
    refill(now);
    if (n > options_.capacity) return {};
    if (n <= tokens_) return now;
    wide const missing = static_cast<wide>(n - tokens_) * options_.per.ns - part_;
    wide const wait = (missing + options_.tokens - 1) / options_.tokens;
    return now + duration{(wait >> 64) != 0 ? ~std::uint64_t{0} : static_cast<std::uint64_t>(wait)};
  }

 private:
  using wide = detail::uint128;

  constexpr explicit token_bucket(token_bucket_options const& options) noexcept
      : options_(options), tokens_(options.capacity) {}

  constexpr void refill(instant now) noexcept {
    std::uint64_t const elapsed = (now - refilled_).ns;
    refilled_ = now;
    std::uint64_t const room = options_.capacity - tokens_;
    // In units of 1 / per. Even 2^64 ns of 2^64 tokens have room in 128 bits.
    wide const come = static_cast<wide>(elapsed) * options_.tokens + part_;
    if ((come >> 64) == 0) [[likely]] {  // a division of 128 bits takes ten times as long
      add(static_cast<std::uint64_t>(come) / options_.per.ns,
          static_cast<std::uint64_t>(come) % options_.per.ns, room);
    } else {
      add(come / options_.per.ns, static_cast<std::uint64_t>(come % options_.per.ns), room);
    }
  }
  constexpr void add(wide whole, std::uint64_t part, std::uint64_t room) noexcept {
    bool const full = whole >= room;
    tokens_ += full ? room : static_cast<std::uint64_t>(whole);
    part_ = full ? 0 : part;
  }

  token_bucket_options options_;
  std::uint64_t tokens_;
  std::uint64_t part_ = 0;  // of the next token, in units of 1 / per
  instant refilled_{};
};

}  // namespace synod::inline SYNOD_ABI
