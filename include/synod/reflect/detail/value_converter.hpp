// SPDX-License-Identifier: BSL-1.0
// Rewrites encoded values for a type whose nested structs have more or fewer members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/type_node.hpp"
#include "synod/reflect/detail/type_view.hpp"
#include "synod/reflect/detail/value_scanner.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Appends the encoding of a value-initialized object.
inline void append_default(std::vector<std::byte>& out, type_node const& node) {
  if (node.append_default != nullptr) return node.append_default(out);
  auto const zeros = [&](std::size_t count) { out.resize(out.size() + count); };
  switch (node.kind) {
    case type_kind::record:
    case type_kind::time:
      for (auto const* child = node.children; *child != nullptr; ++child)
        append_default(out, **child);
      break;
    case type_kind::array:
      for (std::uint64_t i = 0; i < node.amount; ++i) append_default(out, *node.children[0]);
      break;
    case type_kind::variant: zeros(1), append_default(out, *node.children[0]); break;
    case type_kind::optional: zeros(1); break;
    case type_kind::bytes:
    case type_kind::sequence:
    case type_kind::collection:
    case type_kind::bounded: zeros(sizeof(length_field)); break;
    default: zeros(node.width);
  }
}

/// Copies its input in long runs. A struct loses the members that the target lacks, and gets the
/// default values of those that the source lacks.
class value_converter : public value_scanner {
 public:
  value_converter(std::span<std::byte const> in, std::vector<std::byte>& out) noexcept
      : value_scanner(in), out_(out), uncopied_(in) {}

  /// The two types must not conflict. `node` describes `to`; it may be null if no struct of `to`
  /// has more members.
  bool convert(type_view from, type_view to, type_node const* node) {
    return skip({from, to, node, nullptr}, 0, 0);
  }
  /// Copies a byte that belongs to no value.
  bool pass(std::uint64_t& byte) noexcept { return read(1, byte); }
  /// Copies what has been read.
  void flush() {
    out_.insert(out_.end(), uncopied_.begin(), uncopied_.end() - std::ptrdiff_t(left()));
    uncopied_ = uncopied_.last(left());
  }

 private:
  struct known_default {
    type_node const* node;
    std::size_t first;
    std::vector<std::byte> bytes;
  };

  void end_kept_members() override { flush(); }
  void end_dropped_members() override { uncopied_ = uncopied_.last(left()); }

  bool add_members(type_node const* node, std::size_t first) override {
    if (node == nullptr) return false;
    flush();
    auto const& bytes = defaults_of(*node, first);
    out_.insert(out_.end(), bytes.begin(), bytes.end());
    return true;
  }
  std::vector<std::byte> const& defaults_of(type_node const& node, std::size_t first) {
    for (known_default const& each : defaults_) {
      if (each.node == &node && each.first == first) return each.bytes;
    }
    std::vector<std::byte> whole;
    append_default(whole, node);
    value_scanner members{whole};
    for (std::size_t place = 0; place < first; ++place) {
      type_words type;
      append_type(type, *node.children[place]);
      members.skip(type_view{type});
    }
    whole.erase(whole.begin(), whole.end() - std::ptrdiff_t(members.left()));
    defaults_.push_back({&node, first, std::move(whole)});
    return defaults_.back().bytes;
  }

  std::vector<std::byte>& out_;
  std::span<std::byte const> uncopied_;  // to the end of the input
  std::vector<known_default> defaults_;
};

}  // namespace synod::inline SYNOD_ABI::detail
