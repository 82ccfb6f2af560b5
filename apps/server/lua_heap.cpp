// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_heap.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <new>

#include "apps/server/batch.hpp"
#include "apps/tool/out_of_memory.hpp"

namespace synod_server::lua {

namespace {

constexpr std::size_t reserved_bytes = std::size_t{batch_limits::max_mib} << 20;
constexpr std::size_t retained_bytes = 1 << 20;
constexpr std::uint32_t base_low_bits = 0x7000'0000;

std::byte* reserve() {
  std::uint64_t near = 0;  // where the system maps by default
  for (std::uint64_t attempt = 0; attempt < 1024; ++attempt) {
    std::uint64_t const high = attempt % 2 == 0 ? near - attempt / 2 : near + attempt / 2;
    auto const hint = static_cast<std::uintptr_t>(attempt == 0 ? 0 : high << 32 | base_low_bits);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): mmap takes its hint as a pointer
    void* const mapped = mmap(reinterpret_cast<void*>(hint), reserved_bytes, PROT_NONE,
                              MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (mapped == MAP_FAILED) break;
    std::uint64_t const address = reinterpret_cast<std::uintptr_t>(mapped);
    if (static_cast<std::uint32_t>(address) == base_low_bits)
      return static_cast<std::byte*>(mapped);
    if (attempt == 0) near = address >> 32;
    munmap(mapped, reserved_bytes);
  }
  throw std::bad_alloc{};
}

// Multiples of 16 up to 256, then powers of two.
std::size_t block_size(std::size_t size) {
  return size <= 256 ? (size + 15) / 16 * 16 : std::bit_ceil(size);
}
std::size_t size_class(std::size_t size) {
  std::size_t const rounded = block_size(size);
  return size <= 256 ? rounded / 16 : 8 + static_cast<std::size_t>(std::countr_zero(rounded));
}

}  // namespace

heap::heap() : base_(reserve()) {}
heap::~heap() { munmap(base_, reserved_bytes); }

void* heap::allocate(std::size_t size, std::size_t limit) noexcept {
  state_.largest = std::max(state_.largest, size);
  void*& first_free = state_.free_lists[size_class(size)];
  if (void* const block = first_free) {
    first_free = *static_cast<void**>(block);
    return block;
  }
  if (state_.used + block_size(size) > limit) return nullptr;
  state_.used += block_size(size);
  if (state_.used > writable_) {
    writable_ = (state_.used + retained_bytes - 1) / retained_bytes * retained_bytes;
    // Failing the script on this node alone would make the replicas diverge.
    if (mprotect(base_, writable_, PROT_READ | PROT_WRITE) != 0) tool::exit_for_memory();
  }
  return base_ + state_.used - block_size(size);
}

void* heap::reallocate(void* block, std::size_t old_size, std::size_t size,
                       std::size_t limit) noexcept {
  if (size > limit) return nullptr;
  if (block_size(size) == block_size(old_size)) return block;
  void* const moved = size == 0 ? nullptr : allocate(size, limit);
  if (block == nullptr || (size != 0 && moved == nullptr)) return moved;
  if (moved != nullptr) std::memcpy(moved, block, std::min(size, old_size));
  void*& first_free = state_.free_lists[size_class(old_size)];
  *static_cast<void**>(block) = first_free;
  first_free = block;
  return moved;
}

void heap::checkpoint() {
  state_.largest = 0;
  saved_ = state_;
  image_.assign(base_, base_ + state_.used);
}

void heap::restore() noexcept {
  if (state_.used > retained_bytes) {
    madvise(base_ + retained_bytes, state_.used - retained_bytes, MADV_DONTNEED);
    mprotect(base_ + retained_bytes, writable_ - retained_bytes, PROT_NONE);
    writable_ = retained_bytes;
  }
  state_ = saved_;
  std::copy(image_.begin(), image_.end(), base_);
}

}  // namespace synod_server::lua
