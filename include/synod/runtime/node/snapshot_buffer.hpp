// SPDX-License-Identifier: BSL-1.0
// Holds an encoded snapshot, and shrinks while the state that is decoded from it grows.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#if defined(__linux__) || defined(__APPLE__)
#include <sys/mman.h>
#endif

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/replica/detail/snapshots.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A large snapshot has a mapping of its own. Pages that were decoded become inaccessible, so a
/// decoder that looked back would crash and not misread.
class snapshot_buffer : private synod::detail::shrinking_input {
 public:
  explicit snapshot_buffer(std::uint64_t bytes) : detail::shrinking_input{&release_pages} {
    auto const size = static_cast<std::size_t>(bytes);
    if (std::byte* const pages = size > granule ? map(size) : nullptr) {
      all_ = {pages, size};
    } else {
      heap_.resize(size);
      all_ = heap_;
    }
  }
  snapshot_buffer(snapshot_buffer const&) = delete;
  snapshot_buffer& operator=(snapshot_buffer const&) = delete;
  ~snapshot_buffer() {
    if (!is_mapped()) return;
    release_pages(*this, all_.data(), all_.data() + all_.size());
    unmap(all_);
  }

  bool is_full() const noexcept { return filled_ == all_.size(); }
  /// False if the log lacks the next part.
  bool read_part(auto const& log, log_position at) {
    std::size_t const count = std::min(granule, all_.size() - filled_);
    auto const part =
        log.read_snapshot({at, filled_, static_cast<std::uint32_t>(count), all_.size()});
    if (!part || part->size() != count) return false;
    std::copy_n(part->data(), count, all_.data() + filled_);
    filled_ += count;
    return true;
  }

  /// As `machine_of`, but only once.
  template <class Machine>
  result<Machine> decode(Machine const& like) {
    struct scope {
      detail::shrinking_input* outer;
      ~scope() { synod::detail::current_input = outer; }
    } const restored{synod::detail::current_input};
    if constexpr (requires { typename Machine::history_access; }) {
      if (synod::detail::features_of(like).reads_once && is_mapped())
        synod::detail::current_input = this;
    }
    return machine_of(all_, like);
  }

  /// As `machine_in`.
  template <class Machine>
  static result<Machine> load(auto const& log, auto const& whole, Machine const& like) {
    snapshot_buffer buffer{whole.bytes};
    while (!buffer.is_full()) {
      if (!buffer.read_part(log, whole.at))
        return error{errc::corrupt, "snapshot: the store lacks a chunk of it (its offset)",
                     buffer.filled_};
    }
    return buffer.decode(like);
  }

 private:
  static constexpr std::size_t granule = std::size_t{256} << 10;  // a multiple of any page size

  bool is_mapped() const noexcept { return heap_.size() != all_.size(); }

  /// Piece by piece: while the system takes memory back, no other thread gets any from it.
  static std::byte const* release_pages(detail::shrinking_input& input, std::byte const* first,
                                        std::byte const* end) {
    auto& self = static_cast<snapshot_buffer&>(input);
    std::byte* const base = self.all_.data();
    if (first < base || end > base + self.all_.size()) return end;  // another reader's bytes
    std::size_t at = (static_cast<std::size_t>(first - base) + granule - 1) / granule * granule;
    for (; at + granule <= static_cast<std::size_t>(end - base); at += granule) discard(base + at);
    return base + at;
  }

#if defined(MAP_ANONYMOUS)
  static std::byte* map(std::size_t size) noexcept {
    void* const pages =
        ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return pages != MAP_FAILED ? static_cast<std::byte*>(pages) : nullptr;
  }
  static void discard(std::byte* at) noexcept {
    // NOLINTNEXTLINE(bugprone-unused-return-value): after a failure, the pages stay until `unmap`
    (void)::mmap(at, granule, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  }
  static void unmap(std::span<std::byte> all) noexcept { ::munmap(all.data(), all.size()); }
#else
  static std::byte* map(std::size_t) noexcept { return nullptr; }
  static void discard(std::byte*) noexcept {}
  static void unmap(std::span<std::byte>) noexcept {}
#endif

  std::vector<std::byte> heap_;
  std::span<std::byte> all_;
  std::size_t filled_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
