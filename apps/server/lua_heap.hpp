// SPDX-License-Identifier: BSL-1.0
// The memory of the Lua interpreter, laid out identically on every replica.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

namespace synod_server::lua {

/// Lua hashes tables and functions by the low 32 bits of their addresses, which decides iteration
/// order, table growth and so garbage collection. Those bits are fixed here, and allocation depends
/// only on the sequence of requests.
class heap {
 public:
  /// Reserves address space. Throws `std::bad_alloc`.
  heap();
  heap(heap const&) = delete;
  heap& operator=(heap const&) = delete;
  ~heap();

  /// Like `lua_Alloc`. Fails if the heap would grow beyond `limit` bytes.
  void* reallocate(void* block, std::size_t old_size, std::size_t size, std::size_t limit) noexcept;
  /// Remembers the contents for `restore`.
  void checkpoint();
  /// Discards everything that happened since `checkpoint`.
  void restore() noexcept;

  std::size_t used() const noexcept { return state_.used; }
  /// Since the checkpoint. It bounds the size of every string and table.
  std::size_t largest_block() const noexcept { return state_.largest; }

 private:
  struct state {
    std::size_t used = 0;
    std::size_t largest = 0;
    std::array<void*, 64> free_lists{};  // by size class
  };
  void* allocate(std::size_t size, std::size_t limit) noexcept;

  std::byte* base_;
  std::size_t writable_ = 0;  // only these bytes count against the limit of the data segment
  state state_;
  state saved_;
  std::vector<std::byte> image_;
};

}  // namespace synod_server::lua
