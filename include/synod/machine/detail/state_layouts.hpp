// SPDX-License-Identifier: BSL-1.0
// A state is stored in the layout that is in force. This converts between that and the layout of a
// program whose nested structs have more members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/described_calls.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/reflect/detail/value_converter.hpp"

namespace synod::inline SYNOD_ABI::detail {

class state_layouts {
  using bytes = std::span<std::byte const>;

 public:
  /// `parts` has the versions of the parts that some node has announced.
  state_layouts(program_types types, agreed_version const& whole,
                std::span<agreed_version const> parts)
      : types_(types), own_(types.size()), stored_(types.size()) {
    for (std::size_t list = 0; list < types.size(); ++list) {
      own_[list] = open_type_of(types[list].state);
      type_view agreed;
      if (list <= parts.size())
        agreed = schema_of((list == 0 ? whole : parts[list - 1]).in_force).child();
      append_narrowed_type(stored_[list], type_view{own_[list]}, agreed);
    }
  }

  bool differ() const noexcept { return own_ != stored_; }
  bool stores_like(state_layouts const& other) const noexcept { return stored_ == other.stored_; }

  std::vector<std::byte> to_stored(bytes state) const {
    std::vector<std::byte> out;
    bool const is_converted = convert(state, own_, stored_, out).has_value();
    SYNOD_EXPECTS(is_converted, "machine: the state is nested too deeply");
    return out;
  }
  /// Converts the state at the front of `in`, and returns the number of bytes after it.
  std::optional<std::size_t> to_own(bytes in, std::vector<std::byte>& out) const {
    return convert(in, stored_, own_, out);
  }

 private:
  using layouts = std::vector<type_words>;

  std::optional<std::size_t> convert(bytes in, layouts const& from, layouts const& to,
                                     std::vector<std::byte>& out) const {
    out.reserve(out.size() + in.size());
    value_converter values{in, out};
    if (!convert(values, from, to, 0)) return std::nullopt;
    values.flush();
    return values.left();
  }
  /// As `put_open` writes it.
  bool convert(value_converter& values, layouts const& from, layouts const& to,
               std::size_t list) const {
    type_node const& state = *types_[list].state;
    type_view source{from[list]};
    type_view target{to[list]};
    if (source.kind() != type_kind::open) return values.convert(source, target, &state);
    std::uint64_t count = 0;
    if (!values.pass(count) || count > source.children()) return false;
    source = source.child(), target = target.child();
    for (std::size_t place = 0, part = 0; place < count; ++place) {
      bool const is_part = source.kind() == type_kind::part;
      part += is_part ? 1 : 0;
      bool const is_read = is_part
                               ? list == 0 && part < from.size() && convert(values, from, to, part)
                               : values.convert(source, target, state.children[place]);
      if (!is_read) return false;
      source = source.next(), target = target.next();
    }
    return true;
  }

  program_types types_;
  layouts own_;
  layouts stored_;
};

/// Whether a later version of this program could have stored a nested struct with other members.
inline bool stores_structs(program_types types) {
  for (list_description const& list : types) {
    if (has_struct(type_view{open_type_of(list.state)})) return true;
  }
  return false;
}

/// The versions of the parts follow the state in a snapshot, but are needed to read it. So this
/// searches them from the end: the first `agreed_version` of those that end the snapshot, and of
/// which as many are in force as `whole` has parts. Empty if they have no schemas.
inline std::vector<agreed_version> part_versions_in(std::span<std::byte const> snapshot,
                                                    agreed_version const& whole) {
  constexpr std::size_t words_at = 9;  // after `rules`, `is_retired` and the number of words
  std::size_t parts = 0;
  for (type_view each = schema_of(whole.in_force).child().child(); each; each = each.next())
    parts += each.kind() == type_kind::part ? 1U : 0U;
  for (std::size_t size = words_at; parts != 0 && size <= snapshot.size(); ++size) {
    auto const tail = snapshot.last(size);
    std::uint32_t words = 0;
    std::uint32_t last = 0;
    byte_reader{tail, words_at - 4}.get(words);
    if (words == 0 || words > (size - words_at) / 4) continue;
    byte_reader{tail, words_at + 4 * std::size_t{words - 1}}.get(last);
    if (last != state_layout::mark) continue;
    std::vector<agreed_version> found;
    byte_reader from{tail};
    bool is_valid = true;
    while (is_valid && from.at() < size) {
      is_valid = from.get(found.emplace_back()) && !found.back().heard.empty() &&
                 (found.size() > parts || schema_of(found.back().in_force));
    }
    if (is_valid && found.size() >= parts) return found;
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI::detail
