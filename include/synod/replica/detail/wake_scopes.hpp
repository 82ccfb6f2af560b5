// SPDX-License-Identifier: BSL-1.0
// Captures the `wait_on` and `wake` calls of a running machine as ordered strings.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/replica/detail/range_index.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Is this thread's `current_wake_sink` during its lifetime.
class wake_scope : public wake_sink {
 public:
  wake_scope(wake_scope const&) = delete;
  wake_scope& operator=(wake_scope const&) = delete;

 protected:
  explicit wake_scope(bool is_enabled = true) noexcept {
    current_wake_sink = is_enabled ? this : nullptr;
  }
  ~wake_scope() { current_wake_sink = outer_; }

  /// The keys of one space are contiguous and keep their order.
  static void flatten(wake_key space, wake_key key, std::string& out) {
    out.clear();
    append_number(space.value, out);
    append(space, out);
    append(key, out);
  }

 private:
  static void append_number(std::uint64_t value, std::string& out) {
    for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(value >> shift));
  }
  static void append(wake_key key, std::string& out) {
    out.push_back(key.text == nullptr ? 'n' : 's');
    if (key.text == nullptr) return append_number(key.value, out);
    out.append(key.text, static_cast<std::size_t>(key.value));
  }

  wake_sink* outer_ = current_wake_sink;
};

/// Records what one query waits for.
class wait_recorder final : public wake_scope {
 public:
  wait_recorder() noexcept = default;

  void wait_on(wake_key space, wake_key key) noexcept override {
    wake_range& added = add(space, key);
    added.end = added.first + '\0';
  }
  void wait_on_range(wake_key space, wake_key first, wake_key end) noexcept override {
    wake_range& added = add(space, first);
    flatten(space, end, added.end);
    if (end.text != nullptr && end.value == 0) ++added.end.back();  // past all strings
  }

  std::vector<wake_range> ranges;
  bool is_keyed = false;      ///< false: any command may unblock the query
  bool awaits_locks = false;  ///< others wait for it in turn, so it must not be late

 private:
  wake_range& add(wake_key space, wake_key first) {
    is_keyed |= space.text != nullptr || space.value != UINT64_MAX;  // see `ended_leases`
    awaits_locks |= space.text == nullptr && space.value == lock_tickets.value;
    flatten(space, first, ranges.emplace_back().first);
    return ranges.back();
  }
};

/// Passes each woken key to `target.wake`, unless `target.empty()`.
template <class Target>
class wake_relay final : public wake_scope {
 public:
  explicit wake_relay(Target& target) noexcept : wake_scope(!target.empty()), target_(target) {}

  void wake(wake_key space, wake_key key) noexcept override {
    flatten(space, key, key_);
    target_.wake(key_);
  }

 private:
  Target& target_;
  std::string key_;
};

}  // namespace synod::inline SYNOD_ABI::detail
