// SPDX-License-Identifier: BSL-1.0
// Calls and responses that carry their type, because sender and receiver may disagree on the
// members of a nested struct (docs/stored-formats.md#typed-calls). Any other call has the type that
// is in force, and its response the type of the caller.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/call_head.hpp"
#include "synod/reflect/detail/type_node.hpp"
#include "synod/reflect/detail/type_view.hpp"
#include "synod/reflect/detail/value_converter.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The first byte of a response that has a value, and ends with its type.
inline constexpr std::byte described_response{2};

/// Appends the words of a type, and their number.
inline void append_description(std::vector<std::byte>& out, type_view type) {
  std::size_t const before = out.size();
  out.resize(before + 4 * (type.words().size() + 1));
  byte_writer to{out.data() + before};
  for (std::uint32_t const word : type.words()) to.put(word);
  to.put(static_cast<std::uint32_t>(type.words().size()));
}

/// Removes that from the end of `bytes`. Empty if it is malformed.
inline type_words take_description(std::span<std::byte const>& bytes) {
  std::uint32_t count = 0;
  if (bytes.size() < 4 || !byte_reader{bytes.last(4)}.get(count) || count >= bytes.size() / 4)
    return {};
  byte_reader from{bytes.last(4 * (std::size_t{count} + 1))};
  bytes = bytes.first(bytes.size() - 4 * (std::size_t{count} + 1));
  type_words words(count);
  for (std::uint32_t& word : words) from.get(word);
  return type_view{words}.words().size() == count ? words : type_words{};
}

inline type_words open_type_of(type_node const* node) {
  type_words words;
  append_open_type(words, node);
  return words;
}

/// Appends a call without its number, or a response without its first byte, in the layout of `to`.
/// It leaves out the unused members that one of the types lacks. `node` is as for
/// `value_converter`.
inline bool convert_message(std::span<std::byte const> bytes, type_view from, type_view to,
                            type_node const* node, std::vector<std::byte>& out) {
  if (match_types(from, to) == type_match::conflicts) return false;
  if (from.kind() != type_kind::open) {
    value_converter value{bytes, out};
    return value.convert(from, to, node) && value.left() == 0 && (value.flush(), true);
  }
  call_head head;
  if (!head.get(bytes)) return false;
  std::size_t const sent = head.count;
  head.count = static_cast<std::uint8_t>(std::min({sent, from.children(), to.children()}));
  if (head.used > head.count) return false;
  out.resize(out.size() + head.size());
  byte_writer writer{out.data() + out.size() - head.size()};
  head.put(writer);
  value_converter members{bytes.subspan(head.size()), out};
  from = from.child(), to = to.child();
  for (std::size_t place = 0; place < head.count; ++place, from = from.next(), to = to.next()) {
    bool const has_children = node != nullptr && node->kind != type_kind::time;
    if (!members.convert(from, to, has_children ? node->children[place] : nullptr)) return false;
  }
  members.flush();
  return sent != head.count || members.left() == 0;
}

/// A described message in the layout of this program; empty if it cannot be read. It is valid until
/// this thread converts the next. A call must lose no member of a nested struct.
SYNOD_COLD inline std::span<std::byte const> in_own_layout(std::span<std::byte const> bytes,
                                                           type_node const& node, bool is_call) {
  thread_local std::vector<std::byte> converted;
  converted.clear();
  type_words const sent = take_description(bytes);
  type_words const own = open_type_of(&node);
  if (sent.empty() || (is_call && has_larger_struct(type_view{sent}, type_view{own}))) return {};
  if (sent == own) return bytes;
  if (!convert_message(bytes, type_view{sent}, type_view{own}, &node, converted)) return {};
  return converted;
}

/// A call in the layout of this program, with its number, as a described one for a receiver that
/// has the type `theirs`. It omits the members that the receiver lacks if they all have their
/// default values; otherwise the receiver rejects it.
inline std::vector<std::byte> described_call(std::span<std::byte const> call, type_node const& node,
                                             type_view theirs) {
  constexpr std::size_t number_size = 2;
  auto const members = call.subspan(number_size);
  call_head head;
  if (!head.get(members) || head.form == call_form::described) return {};
  type_words const own = open_type_of(&node);
  type_words sent = own;
  std::vector<std::byte> body;
  if (has_larger_struct(type_view{own}, theirs)) {
    type_words narrow;
    append_narrowed_type(narrow, type_view{own}, theirs);
    std::vector<std::byte> back;
    if (convert_message(members, type_view{own}, type_view{narrow}, nullptr, body) &&
        convert_message(body, type_view{narrow}, type_view{own}, &node, back) &&
        std::equal(back.begin(), back.end(), members.begin(), members.end()))
      sent = std::move(narrow);
  }
  auto const values =
      (sent == own ? members : std::span<std::byte const>{body}).subspan(head.size());
  std::vector<std::byte> out{call[0], call[1], static_cast<std::byte>(call_form::described),
                             std::byte{head.used}, std::byte{head.count}};
  out.insert(out.end(), values.begin(), values.end());
  append_description(out, type_view{sent});
  return out;
}

/// Whether a replica reads a call that is described with `sent`, if `agreed` is in force. Then
/// `readable` gets the type that it reads.
inline bool narrow_to_agreed(type_view sent, type_view agreed, type_words& readable) {
  if (sent.kind() != type_kind::open || match_types(sent, agreed) == type_match::conflicts ||
      has_larger_struct(sent, agreed))
    return false;
  append_common_type(readable, sent, agreed);
  return true;
}

}  // namespace synod::inline SYNOD_ABI::detail
