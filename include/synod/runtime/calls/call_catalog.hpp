// SPDX-License-Identifier: BSL-1.0
// The types of the calls that a program knows, for code that sees only bytes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/machine/agreed_version.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Empty for a machine on bytes.
class call_catalog {
 public:
  struct entry {
    detail::type_view type;
    std::size_t members = 0;  ///< 0 unless it is a struct
    bool has_keys = false;    ///< only the program can tell whether it is valid
  };

  call_catalog() = default;
  explicit call_catalog(detail::program_types types) : types_(types) {
    for (detail::list_description const& list : types)
      detail::append_schema(schemas_.emplace_back(), {nullptr, list.calls});
    for (detail::type_words const& schema : schemas_) {
      std::vector<entry>& list = entries_.emplace_back();
      for (detail::type_view call = detail::type_view{schema}.child(1); call; call = call.next()) {
        detail::type_view const type = call.child();
        list.push_back(
            {type, type.kind() == detail::type_kind::open ? type.children() : 0, has_keys(type)});
      }
    }
    if (!empty()) hash_ = fingerprint(schemas_) | 1;
  }
  // A copy's entries would refer to the original.
  call_catalog(call_catalog&&) = default;
  call_catalog& operator=(call_catalog&&) = default;

  bool empty() const noexcept { return schemas_.empty(); }
  /// 0 if it is empty.
  std::uint64_t hash() const noexcept { return hash_; }
  /// Whether the server of a connection sends its schemas, given the other side's hash.
  bool differs_from(std::uint64_t other) const noexcept {
    return hash_ != 0 && other != 0 && other != hash_;
  }
  /// Without the types of the state.
  std::vector<detail::type_words> const& schemas() const noexcept { return schemas_; }

  /// Null for a call that is unknown or retired.
  entry const* find(std::span<std::byte const> call) const noexcept {
    std::size_t const list = detail::number_of_call(call) / detail::numbers_per_list;
    std::size_t const place = detail::number_of_call(call) % detail::numbers_per_list;
    if (list >= entries_.size() || place >= entries_[list].size()) return nullptr;
    entry const& found = entries_[list][place];
    return found.type.kind() != detail::type_kind::any ? &found : nullptr;
  }

  /// The name of the call's type, without namespaces.
  std::string name_of(std::span<std::byte const> call) const {
    std::size_t const number = detail::number_of_call(call);
    if (find(call) == nullptr) return "call_" + std::to_string(number);
    return unqualified(
        types_[number / detail::numbers_per_list].calls[number % detail::numbers_per_list].name());
  }
  static std::string unqualified(std::string_view type) {
    type = type.substr(0, type.find('<'));
    return std::string{type.substr(type.find_last_of(": ") + 1)};
  }

  /// Empty unless the same bytes mean something else to the two.
  std::string conflict_with(std::vector<detail::type_words> const& service) const {
    for (std::size_t list = 0; list < schemas_.size() && list < service.size(); ++list) {
      detail::type_view const own{schemas_[list]};
      detail::type_view const other{service[list]};
      if (detail::match_types(own, other) == detail::type_match::conflicts)
        return detail::schema_mismatch(own, other, types_, list);
    }
    return {};
  }

 private:
  static bool has_keys(detail::type_view type) noexcept {
    for (detail::type_view each = type.child(); each; each = each.next()) {
      if (has_keys(each)) return true;
    }
    return type.kind() == detail::type_kind::collection;
  }

  detail::program_types types_;
  std::vector<detail::type_words> schemas_;
  std::vector<std::vector<entry>> entries_;
  std::uint64_t hash_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
