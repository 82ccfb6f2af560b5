// SPDX-License-Identifier: BSL-1.0
// Changes to a `kv` that can be rolled back.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "apps/server/arguments.hpp"
#include "synod/machine/kv.hpp"

struct synod::machine::detail::kv_access {
  static kv_table& table(kv& of) noexcept { return of.table_; }
  static std::uint64_t seed(kv const& of) noexcept { return of.table_.seed(); }
  static kv_record const* find(kv const& in, std::span<std::byte const> key) noexcept {
    return in.find(key);
  }
};

namespace synod_server {

/// Keeps the original record of each changed key. Records share their memory, so none is copied.
class undoable_table {
  using access = synod::machine::detail::kv_access;

 public:
  using record = synod::machine::detail::kv_record;

  explicit undoable_table(synod::machine::kv& of) noexcept : kv_(of), table_(access::table(of)) {}

  /// Null if the key is absent or has expired. Valid until the next change.
  record const* find(std::string_view key) const noexcept {
    return access::find(kv_, arguments::bytes_of(key));
  }
  /// Call this before changing a key through the `kv` itself.
  void preserve(std::string_view key) {
    if (cleared_) return;
    record const* const found = table_.find(arguments::bytes_of(key));
    originals_.try_emplace(std::string{key}, found != nullptr ? *found : record{});
  }
  void erase(std::string_view key) {
    if (find(key) == nullptr) return;
    preserve(key);
    table_.remove(*table_.find_writable(arguments::bytes_of(key))->head());
  }
  void set_deadline(std::string_view key, synod::instant deadline) {
    if (find(key) == nullptr) return;
    preserve(key);
    table_.set_deadline(*table_.find_writable(arguments::bytes_of(key)), deadline);
  }
  void clear() {
    auto before = std::exchange(table_, synod::machine::detail::kv_table{table_.seed()});
    if (!cleared_) cleared_ = std::move(before);
  }
  /// A search visits every slot, but pays only for the keys: slots are not replicated state.
  void shrink_if_sparse() {
    constexpr std::uint64_t keys_per_segment = 128;
    std::uint64_t const slots = keys_per_segment * table_.records().modulus_for(0);
    if (slots > 4 * (keys_per_segment + table_.size() + table_.bytes() / 1024))
      table_ = synod::machine::detail::kv_table{table_};
  }
  void roll_back() {
    if (cleared_) table_ = std::move(*cleared_);
    for (auto const& [name, original] : originals_) {
      auto const key = arguments::bytes_of(name);
      if (record const* const changed = table_.find_writable(key)) table_.remove(*changed->head());
      if (!original) continue;
      table_.set_deadline(table_.add(key, original.value()), original.head()->deadline);
    }
  }

  // As an LRU cache. Time stands still, and a deadline is the log index of the last use.

  /// Adds the key if it is absent, and marks it as used.
  void use(std::string_view key, std::string_view value, synod::log_index now) {
    record* found = table_.find_writable(arguments::bytes_of(key));
    if (found == nullptr) {
      preserve(key);
      found = &table_.add(arguments::bytes_of(key), arguments::bytes_of(value));
    }
    table_.set_deadline(*found, synod::instant{now.value});
  }
  /// Spares what was used at `now`. Cannot be rolled back.
  void evict_down_to(std::uint32_t mib, synod::log_index now) {
    constexpr std::uint64_t bytes_per_key = 64;
    auto const is_older = [now](synod::instant used) { return used.ns < now.value; };
    while (table_.bytes() + bytes_per_key * table_.size() > std::uint64_t{mib} << 20) {
      if (table_.remove_first_while(is_older, 1) == 0) return;
    }
  }

 private:
  synod::machine::kv& kv_;
  synod::machine::detail::kv_table& table_;
  std::map<std::string, record> originals_;
  std::optional<synod::machine::detail::kv_table> cleared_;
};

}  // namespace synod_server
