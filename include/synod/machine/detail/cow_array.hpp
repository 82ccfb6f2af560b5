// SPDX-License-Identifier: BSL-1.0
// Arrays whose copies share their elements until one of them is written to (copy on write).
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// How many own a block of memory, in whatever threads. Only a sole owner writes to the block.
class owner_count {
 public:
  void add() noexcept { SYNOD_REFCOUNT_INCREMENT(count_); }
  /// True: that was the last one.
  bool drop() noexcept { return is_one() || SYNOD_REFCOUNT_DECREMENT(count_) == 0; }
  bool is_one() const noexcept { return SYNOD_REFCOUNT_LOAD(count_) == 1; }

 private:
  mutable std::uint32_t count_ = 1;
};

/// A copy is O(1), and may be read and ended by another thread.
template <class T>
class cow_array {
 public:
  cow_array() noexcept = default;
  explicit cow_array(std::size_t size) : size_(size) {
    // Aligned by hand: an aligned `new` is slower, and leaves small gaps between blocks.
    auto* const block =
        static_cast<std::byte*>(::operator new(sizeof(head) + alignof(T) + size * sizeof(T)));
    std::size_t const gap = -reinterpret_cast<std::uintptr_t>(block + sizeof(head)) % alignof(T);
    first_ = reinterpret_cast<T*>(new (block + gap) head{{}, block} + 1);
    for (std::size_t i = 0; i < size; ++i) new (first_ + i) T{};
  }
  cow_array(cow_array const& other) noexcept : first_(other.first_), size_(other.size_) {
    if (first_ != nullptr) owners().add();
  }
  cow_array(cow_array&& other) noexcept { *this = std::move(other); }
  cow_array& operator=(cow_array const& other) noexcept {
    if (this != &other) *this = cow_array{other};
    return *this;
  }
  cow_array& operator=(cow_array&& other) noexcept {
    first_ = std::exchange(other.first_, first_);
    size_ = std::exchange(other.size_, size_);
    return *this;
  }
  ~cow_array() {
    if (first_ == nullptr || !owners().drop()) return;
    if constexpr (requires { first_->prefetch(); }) {  // what the elements own
      for (std::size_t i = 0; i < size_; ++i) first_[i].prefetch();
    }
    for (std::size_t i = 0; i < size_; ++i) first_[i].~T();
    ::operator delete(header().block);
  }

  std::size_t size() const noexcept { return size_; }
  T const& operator[](std::size_t i) const noexcept { return first_[i]; }
  /// What writing to element i will touch.
  SYNOD_ALWAYS_INLINE void prefetch(std::size_t i) const noexcept {
    SYNOD_PREFETCH(&owners());
    SYNOD_PREFETCH(first_ + i);
  }
  /// The elements, which are copied first where another array has them too.
  T* writable() {
    if (first_ != nullptr && !owners().is_one()) unshare();
    return first_;
  }
  /// Element i, which may be the one behind the last: then there are twice as many.
  T& extended_to(std::size_t i) {
    T* const before = writable();
    if (i == size_) {
      cow_array longer{size_ == 0 ? 1 : 2 * size_};
      for (std::size_t k = 0; k < size_; ++k) longer.first_[k] = std::move(before[k]);
      *this = std::move(longer);
    }
    return first_[i];
  }

 private:
  struct head {
    owner_count owners;
    void* block;
  };
  SYNOD_NOINLINE void unshare() {
    cow_array own{size_};
    for (std::size_t i = 0; i < size_; ++i) own.first_[i] = first_[i];
    *this = std::move(own);
  }
  head& header() const noexcept { return reinterpret_cast<head*>(first_)[-1]; }
  owner_count& owners() const noexcept { return header().owners; }

  T* first_ = nullptr;
  std::size_t size_ = 0;
};

/// A vector in pages of so many elements, a power of two. To grow, or to write after a copy was
/// made, touches one page and the list of pages at most. One that is not `Shared` must never be
/// copied, and saves looking at its owners.
template <class T, std::size_t Page, bool Shared = true>
class paged_vector {
 public:
  std::size_t size() const noexcept { return size_; }
  T const& operator[](std::size_t i) const noexcept { return pages_[i / Page][i % Page]; }
  T& operator[](std::size_t i) {
    if constexpr (Shared) return pages_.writable()[i / Page].writable()[i % Page];
    return const_cast<T&>(pages_[i / Page][i % Page]);
  }
  void push_back(T next) {
    pages_.extended_to(size_ / Page).extended_to(size_ % Page) = std::move(next);
    ++size_;
  }
  /// Gives empty pages back but one, so that going back and forth allocates nothing.
  void pop_back() noexcept {
    std::size_t const spare = --size_ / Page + 1;
    if (size_ % Page == 0 && spare < pages_.size()) pages_.writable()[spare] = {};
  }

 private:
  cow_array<cow_array<T>> pages_;
  std::size_t size_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
