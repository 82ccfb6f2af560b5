// SPDX-License-Identifier: BSL-1.0
// A machine whose snapshots are as large as one likes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/replica/detail/replicated_time.hpp"

namespace synod::inline SYNOD_ABI {

/// `Inner`, with so many bytes in front of what it saves, so that a snapshot takes many parts. They
/// follow from the last index applied: parts of two snapshots together are no snapshot.
template <class Inner>
class with_ballast {
 public:
  using synod_checked_wrapper = void;

  with_ballast() = default;
  with_ballast(Inner inner, std::size_t bytes) : inner_(std::move(inner)), words_(bytes / 8) {}

  Inner const& inner() const noexcept { return inner_; }

  std::size_t apply(log_index i, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    last_ = i;
    return inner_.apply(i, command, out);
  }
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept
    requires queryable<Inner>
  {
    return inner_.query(question, out);
  }
  std::uint64_t fingerprint() const noexcept { return inner_.fingerprint(); }
  error halted() const noexcept
    requires may_halt<Inner>
  {
    return inner_.halted();
  }

  instant now() const noexcept { return inner_.now(); }
  std::optional<instant> next_deadline() const noexcept { return inner_.next_deadline(); }
  static std::size_t advance(instant to, std::span<std::byte> out) noexcept {
    return Inner::advance(to, out);
  }
  std::uint64_t unix_ms() const noexcept
    requires keeps_dates<Inner>
  {
    return inner_.unix_ms();
  }
  static std::size_t advance_dated(instant to, std::uint64_t unix_ms,
                                   std::span<std::byte> out) noexcept
    requires keeps_dates<Inner>
  {
    return Inner::advance_dated(to, unix_ms, out);
  }

  void save(std::vector<std::byte>& out) const {
    std::size_t const begin = out.size();
    out.resize(begin + 8 * (1 + words_));
    for (std::size_t n = 0; n <= words_; ++n) put(word_at(n), out.data() + begin + 8 * n);
    inner_.save(out);
  }
  result<with_ballast> restored(std::span<std::byte const> bytes) const {
    with_ballast made = *this;
    if (bytes.size() < 8 * (1 + words_)) return error{errc::corrupt, "a snapshot too short"};
    made.last_ = {get(bytes.data())};
    for (std::size_t n = 1; n <= words_; ++n) {
      if (get(bytes.data() + 8 * n) != made.word_at(n)) {
        return error{errc::corrupt, "parts of two snapshots", 8 * n};
      }
    }
    auto inner = inner_.restored(bytes.subspan(8 * (1 + words_)));
    if (!inner) return inner.error();
    made.inner_ = std::move(*inner);
    return made;
  }

  friend bool operator==(with_ballast const&, with_ballast const&) = default;

 private:
  std::uint64_t word_at(std::size_t n) const noexcept {
    return last_.value + n * 0x9e3779b97f4a7c15;
  }
  // In the order of this machine: the bytes never leave it.
  static void put(std::uint64_t word, std::byte* to) noexcept { std::memcpy(to, &word, 8); }
  static std::uint64_t get(std::byte const* from) noexcept {
    std::uint64_t word;
    std::memcpy(&word, from, 8);
    return word;
  }

  Inner inner_{};
  std::size_t words_ = 0;
  log_index last_;
};

}  // namespace synod::inline SYNOD_ABI
