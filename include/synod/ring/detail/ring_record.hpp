// SPDX-License-Identifier: BSL-1.0
// The bytes of a saved ring: a frame (reflect/frame_bytes.hpp) of version 1. Its payload consists
// of 64-bit little-endian numbers, and of texts that follow their length:
//
//   the kind of names; the number of nodes; for each its name, the bits of its weight, and its
//   zone; the number of state words, and these (ring_state.hpp); a fingerprint of the algorithm.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr std::uint32_t ring_format = 1;

/// The letters "ringname" or "ringnumb".
template <class Name>
inline constexpr std::uint64_t ring_kind =
    std::same_as<Name, node_id> ? 0x626d756e676e6972 : 0x656d616e676e6972;

/// Refers to the texts of a ring, or of the bytes that it was parsed from.
template <class Name>
struct ring_record {
  std::vector<basic_ring_node<Name>> nodes;
  std::vector<std::uint64_t> state;
  std::uint64_t fingerprint = 0;
};

struct ring_writer {
  std::vector<std::byte> bytes = std::vector<std::byte>(frame_overhead);

  void put(std::uint64_t number) {
    bytes.resize(bytes.size() + 8);
    put_number(&bytes[bytes.size() - 8], number, 8);
  }
  void put(node_id name) { put(name.value); }
  void put(std::string_view text) {
    put(text.size());
    for (char const each : text) bytes.push_back(static_cast<std::byte>(each));
  }
};

/// Beyond the end it yields zeros, and sets `is_short`.
struct ring_parser {
  std::span<std::byte const> rest;
  bool is_short = false;

  std::span<std::byte const> take(std::uint64_t size) noexcept {
    is_short = is_short || size > rest.size();
    auto const taken = rest.first(is_short ? 0 : static_cast<std::size_t>(size));
    rest = rest.subspan(taken.size());
    return taken;
  }
  std::uint64_t number() noexcept {
    auto const taken = take(8);
    return is_short ? 0 : number_at(taken.data(), 8);
  }
  void get(node_id& name) noexcept { name = {number()}; }
  void get(std::string_view& text) noexcept {
    auto const taken = take(number());
    text = {reinterpret_cast<char const*>(taken.data()), taken.size()};
  }
};

template <class Name>
std::vector<std::byte> write_ring(ring_record<Name> const& record) {
  ring_writer out;
  out.put(ring_kind<Name>);
  out.put(record.nodes.size());
  for (auto const& node : record.nodes) {
    out.put(node.name);
    out.put(std::bit_cast<std::uint64_t>(node.weight));
    out.put(node.zone);
  }
  out.put(record.state.size());
  for (std::uint64_t const word : record.state) out.put(word);
  out.put(record.fingerprint);
  seal_frame(ring_format, out.bytes.size() - frame_overhead, out.bytes).value();
  return std::move(out.bytes);
}

template <class Name>
result<ring_record<Name>> parse_ring(std::span<std::byte const> bytes) {
  auto const whole = read_frame(ring_format, bytes, ~std::uint64_t{0});
  if (!whole) return whole.error();
  ring_parser in{whole->payload};
  if (in.number() != ring_kind<Name>)
    return error{errc::bad_input, "load_ring: not a ring with this kind of names", frame_overhead};
  ring_record<Name> record;
  for (std::uint64_t left = in.number(); left != 0 && !in.is_short; --left) {
    auto& node = record.nodes.emplace_back();
    in.get(node.name);
    node.weight = std::bit_cast<double>(in.number());
    in.get(node.zone);
  }
  for (std::uint64_t left = in.number(); left != 0 && !in.is_short; --left)
    record.state.push_back(in.number());
  record.fingerprint = in.number();
  std::size_t const end = whole->size - in.rest.size();
  if (in.is_short) return error{errc::bad_input, "load_ring: cut short", end};
  if (end != bytes.size()) return error{errc::bad_input, "load_ring: bytes after the end", end};
  return record;
}

}  // namespace synod::inline SYNOD_ABI::detail
