// SPDX-License-Identifier: BSL-1.0
// The types of the calls that a program knows, for code that sees only bytes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Empty for a machine on bytes.
class call_catalog {
 public:
  struct entry {
    detail::type_view type;
    std::size_t members = 0;         ///< 0 unless it is a struct
    bool has_keys = false;           ///< only the program can tell whether it is valid
    bool has_structs = false;        ///< in it or in a response, and it can be described
    bool has_users_structs = false;  ///< only those can have grown
    detail::type_view roles;
    detail::type_node const* node = nullptr;
  };

  call_catalog() = default;
  explicit call_catalog(detail::program_types types) : types_(types) {
    for (detail::list_description const& list : types) {
      detail::append_schema(schemas_.emplace_back(), {nullptr, list.calls});
      detail::name_table::append(schemas_.back(), {nullptr, list.calls});
    }
    for (detail::type_words const& schema : schemas_) {
      std::vector<entry>& list = entries_.emplace_back();
      for (detail::type_view call = detail::type_view{schema}.child(1); call; call = call.next()) {
        detail::type_view const type = call.child();
        bool const is_struct = type.kind() == detail::type_kind::open;
        bool const has_structs = detail::has_struct(type) || detail::has_struct(call.child(1)) ||
                                 detail::has_struct(call.child(2));
        auto const& roles = types[entries_.size() - 1].calls[list.size()].roles;
        bool is_users = false;
        for (auto const* const each : roles) is_users = is_users || has_users_struct(each);
        list.push_back({type, is_struct ? type.children() : 0, has_keys(type),
                        is_struct && has_structs, is_users, call, roles[0]});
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
      if (detail::schemas_conflict(own, other))
        return detail::schema_mismatch(own, other, types_, list);
      if (!detail::name_table{other} && detail::structs_differ(own, other))
        return "a nested struct has other members there; first upgrade synod on the nodes";
    }
    return {};
  }

  bool has_structs(std::size_t number) const noexcept {
    std::array const call{static_cast<std::byte>(number), static_cast<std::byte>(number >> 8)};
    return find(call) != nullptr && find(call)->has_structs;
  }
  /// The call, described for a receiver with these roles; empty if that changes nothing.
  std::vector<std::byte> described_for(std::span<std::byte const> call,
                                       detail::type_view theirs) const {
    entry const* const own = find(call);
    if (own == nullptr || !own->has_structs ||
        (!detail::has_grown(theirs) && !detail::structs_differ(own->roles, theirs)))
      return {};
    return detail::described_call(call, *own->node, theirs.child());
  }

 private:
  static bool has_users_struct(detail::type_node const* node,
                               detail::node_path const* outer = nullptr) noexcept {
    for (auto const* each = outer; each != nullptr; each = each->outer) {
      if (each->node == node) return false;
    }
    if (node == nullptr || node->children == nullptr) return false;
    detail::node_path const path{node, outer};
    bool found = node->append_default != nullptr;
    for (auto const* child = node->children; !found && *child != nullptr; ++child)
      found = has_users_struct(*child, &path);
    return found;
  }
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

/// The schemas of the program at the other end of a connection, if some nested struct differs
/// there.
class peer_schemas {
 public:
  peer_schemas() = default;
  peer_schemas(call_catalog const& own, std::vector<detail::type_words> theirs) {
    for (std::size_t list = 0; list < theirs.size() && list < own.schemas().size(); ++list) {
      if (!detail::structs_differ(detail::type_view{own.schemas()[list]},
                                  detail::type_view{theirs[list]}))
        continue;
      own_ = &own;
      theirs_ = std::move(theirs);
      return;
    }
  }

  explicit operator bool() const noexcept { return own_ != nullptr; }
  /// See `call_catalog::described_for`.
  std::vector<std::byte> operator()(std::span<std::byte const> call) const {
    std::size_t const list = detail::number_of_call(call) / detail::numbers_per_list;
    if (list >= theirs_.size()) return {};
    return own_->described_for(
        call, detail::type_view{theirs_[list]}.child(1 + detail::number_of_call(call) %
                                                             detail::numbers_per_list));
  }

 private:
  call_catalog const* own_ = nullptr;  // outlives this object
  std::vector<detail::type_words> theirs_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
