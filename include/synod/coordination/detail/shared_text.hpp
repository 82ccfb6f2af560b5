// SPDX-License-Identifier: BSL-1.0
// An immutable string of one pointer and one allocation, shared between its copies.
#pragma once

#include <algorithm>
#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// Encoded like std::string. Copies may be used by different threads.
class shared_text {
 public:
  using value_type = char;

  shared_text() = default;
  explicit shared_text(std::string_view text) {
    resize(text.size());
    std::copy(text.begin(), text.end(), data());
  }
  shared_text(shared_text const& other) noexcept : block_(other.block_) {
    if (block_ != nullptr) block_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  shared_text(shared_text&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  shared_text& operator=(shared_text const& other) noexcept { return *this = shared_text{other}; }
  shared_text& operator=(shared_text&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~shared_text() { clear(); }

  std::size_t size() const noexcept { return block_ != nullptr ? block_->size : 0; }
  char const* data() const noexcept { return block_ != nullptr ? block_->text() : ""; }
  char const* begin() const noexcept { return data(); }
  char const* end() const noexcept { return data() + size(); }
  char operator[](std::size_t at) const noexcept { return data()[at]; }
  std::string_view view() const noexcept { return {data(), size()}; }
  bool operator==(shared_text const& other) const noexcept { return view() == other.view(); }
  std::strong_ordering operator<=>(shared_text const& other) const noexcept {
    return view() <=> other.view();
  }

  // For the decoder, which fills the new, unshared block that `resize` allocates.
  void clear() noexcept {
    if (block_ != nullptr) release(std::exchange(block_, nullptr));
  }
  void resize(std::size_t bytes) {
    clear();
    if (bytes != 0)
      block_ =
          new (::operator new(sizeof(block) + bytes)) block{{1}, static_cast<std::uint32_t>(bytes)};
  }
  char* data() noexcept { return block_ != nullptr ? block_->text() : nullptr; }
  char& operator[](std::size_t at) noexcept { return block_->text()[at]; }

 private:
  struct block {
    std::atomic<std::uint32_t> owners;
    std::uint32_t size;
    char* text() noexcept { return reinterpret_cast<char*>(this + 1); }
  };
  // When inlined, reference counts trigger false -Wuse-after-free warnings in g++ 12.
  SYNOD_NOINLINE static void release(block* shared) noexcept {
    if (shared->owners.fetch_sub(1, std::memory_order_acq_rel) == 1) ::operator delete(shared);
  }

  block* block_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
