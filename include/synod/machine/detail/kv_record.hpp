// SPDX-License-Identifier: BSL-1.0
// A key and its value in one block of memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/cow_array.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// A deadline that far away is none.
inline constexpr instant never{~std::uint64_t{0}};
inline std::optional<instant> unless_never(instant at) noexcept {
  return at == never ? std::nullopt : std::optional{at};
}

/// What stands before a key and its value: 24 bytes. It stays where it is while the block does, and
/// so is what records are known by.
struct kv_head {
  instant deadline = never;
  owner_count owners;
  // The block is larger than key and value ask for. Then its capacity stands behind the value.
  std::uint32_t has_spare : 1 = 0;
  std::uint32_t value_size : 31 = 0;
  // What the heap of deadlines touches stands next to the key.
  std::uint32_t key_size = 0;
  std::uint32_t place = 0;  // of its deadline in the heap; frozen views never look at it

  std::byte* bytes() noexcept { return reinterpret_cast<std::byte*>(this + 1); }
  std::byte const* bytes() const noexcept { return reinterpret_cast<std::byte const*>(this + 1); }
  std::span<std::byte const> key() const noexcept { return {bytes(), key_size}; }
  std::span<std::byte const> value() const noexcept { return {bytes() + key_size, value_size}; }
};

/// The first two cache lines of a block, together. There need not be one.
SYNOD_ALWAYS_INLINE inline void prefetch_block(kv_head const* head) noexcept {
  auto const at = reinterpret_cast<std::uintptr_t>(head);
  SYNOD_PREFETCH(head);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): that address may be in no object
  SYNOD_PREFETCH(reinterpret_cast<void const*>(at + 64));
}

/// An owner of a block, which is at most four times as large as what is in it (or 64 bytes). Copies
/// share it until one of them changes.
class kv_record {
 public:
  kv_record() noexcept = default;
  kv_record(std::span<std::byte const> key, std::span<std::byte const> value,
            std::size_t spare = 0) {
    std::uint32_t const capacity = rounded(key.size() + value.size() + spare);
    head_ = new (::operator new(sizeof(kv_head) + capacity)) kv_head;
    head_->key_size = static_cast<std::uint32_t>(key.size());
    put(key, 0);
    put_value(value, capacity);
  }
  kv_record(kv_record const& other) noexcept : head_(other.head_) {
    if (head_ != nullptr) head_->owners.add();
  }
  kv_record(kv_record&& other) noexcept : head_(std::exchange(other.head_, nullptr)) {}
  kv_record& operator=(kv_record const& other) { return *this = kv_record{other}; }
  kv_record& operator=(kv_record&& other) noexcept {
    std::swap(head_, other.head_);
    return *this;
  }
  ~kv_record() {
    if (head_ != nullptr && head_->owners.drop()) ::operator delete(head_);
  }

  explicit operator bool() const noexcept { return head_ != nullptr; }
  kv_head* head() const noexcept { return head_; }
  std::span<std::byte const> key() const noexcept { return std::as_const(*head_).key(); }
  std::span<std::byte const> value() const noexcept { return std::as_const(*head_).value(); }
  std::optional<instant> deadline() const noexcept { return unless_never(head_->deadline); }
  SYNOD_ALWAYS_INLINE void prefetch() const noexcept { prefetch_block(head_); }

  /// `value` does not lie in this record. True: it took another block, as its own was shared, too
  /// small or far too large.
  bool set_value(std::span<std::byte const> value) {
    std::size_t const needed = head_->key_size + value.size();
    std::uint32_t const room = capacity();
    bool const fits = needed <= room && (room <= 64 || needed >= room / 4);
    bool const moves = !fits || !head_->owners.is_one();
    moves ? move_to_new_block(value) : put_value(value, room);
    return moves;
  }
  /// Amortized linear in `added`: a full block grows by half. Returns true if the block changed.
  bool append(std::span<std::byte const> added) {
    std::size_t const used = head_->key_size + head_->value_size;
    bool const moves = used + added.size() > capacity() || !head_->owners.is_one();
    if (moves) move_to_new_block(value(), added.size() + value().size() / 2);
    std::uint32_t const room = capacity();
    put(added, used);
    set_sizes(value().size() + added.size(), room);
    return moves;
  }
  /// Takes another block if its own is shared.
  void set_deadline(instant at) {
    bool const moves = !head_->owners.is_one();
    if (moves) move_to_new_block(value());
    head_->deadline = at;
  }

 private:
  SYNOD_NOINLINE void move_to_new_block(std::span<std::byte const> value, std::size_t spare = 0) {
    kv_record other{key(), value, spare};
    other.head_->deadline = head_->deadline;
    other.head_->place = head_->place;
    *this = std::move(other);
  }
  // As much as an allocator that rounds up to 16 bytes, 8 of them its own, gives anyway.
  static std::uint32_t rounded(std::size_t bytes) noexcept {
    return static_cast<std::uint32_t>((bytes + 15) / 16 * 16);
  }
  // Of key and value.
  std::uint32_t capacity() const noexcept {
    std::size_t const used = head_->key_size + head_->value_size;
    std::uint32_t room = rounded(used);
    if (head_->has_spare) std::memcpy(&room, head_->bytes() + used, sizeof room);
    return room;
  }
  void put(std::span<std::byte const> bytes, std::size_t at) noexcept {
    if (!bytes.empty()) std::memcpy(head_->bytes() + at, bytes.data(), bytes.size());
  }
  void put_value(std::span<std::byte const> value, std::uint32_t room) noexcept {
    put(value, head_->key_size);
    set_sizes(value.size(), room);
  }
  void set_sizes(std::size_t value_size, std::uint32_t room) noexcept {
    head_->value_size = value_size & 0x7fff'ffffu;
    std::size_t const used = head_->key_size + value_size;
    head_->has_spare = room != rounded(used);
    if (head_->has_spare) std::memcpy(head_->bytes() + used, &room, sizeof room);
  }

  kv_head* head_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
