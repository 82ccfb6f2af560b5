// SPDX-License-Identifier: BSL-1.0
// The log entry, the messages and the note of the state check.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/runtime/node/state_digest.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The first byte of a marker entry. It is no `session_verb`, so the entry changes nothing.
inline constexpr std::byte marker_verb{0x80};

inline std::vector<std::byte> framed_marker(std::uint64_t token) {
  std::vector<std::byte> command;
  machine::detail::append(command, marker_verb, token);
  std::vector<std::byte> framed(framed_bytes(command.size()));
  frame_entry(command, framed.data());
  return framed;
}
inline std::optional<std::uint64_t> marker_token(std::span<std::byte const> command) noexcept {
  if (command.empty() || command.front() != marker_verb) return std::nullopt;
  auto const token = decode<std::uint64_t>(command.subspan(1));
  return token ? std::optional{*token} : std::nullopt;
}

enum class check_step : std::uint8_t {
  request,   ///< to the leader: the sender's state is unchecked
  announce,  ///< from the leader: hash at the marker whose token is `number`
  report,    ///< to all: the sender's `digest` at the index `number`
};

/// The bytes of `forwarded_type::state_check`.
struct check_message {
  check_step step = check_step::request;
  std::uint64_t number = 0;
  state_digest digest = {};
  duration pause = {};  ///< until the sender's CPU budget allows another hash
};

inline std::vector<std::byte> encode_check(check_message const& message) {
  auto const& [step, number, digest, pause] = message;
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, static_cast<std::uint8_t>(step), number, digest.saved,
                          digest.unordered, digest.fingerprint, digest.format, pause.ns);
  return bytes;
}
/// Ignores trailing bytes, which later protocols may add.
inline std::optional<check_message> decode_check(std::span<std::byte const> bytes) noexcept {
  check_message message;
  state_digest& digest = message.digest;
  synod::detail::byte_reader from{bytes};
  auto const read = [&](auto&... fields) { return (from.get(fields) && ...); };
  std::uint8_t step = 0;
  if (!read(step, message.number, digest.saved, digest.unordered, digest.fingerprint, digest.format,
            message.pause.ns) ||
      step > static_cast<std::uint8_t>(check_step::report))
    return std::nullopt;
  message.step = static_cast<check_step>(step);
  return message;
}

/// The `divergence_note`: empty, "INDEX" or "INDEX minority".
struct divergence {
  log_index index;  ///< 0: none
  bool is_minority = false;

  friend bool operator==(divergence const&, divergence const&) = default;
};

inline std::string divergence_text(divergence const& found) {
  if (found.index == log_index{}) return {};
  return std::to_string(found.index.value) + (found.is_minority ? " minority" : "");
}
inline std::optional<divergence> parse_divergence(std::string_view text) {
  divergence found{{}, text.ends_with(" minority")};
  (void)std::from_chars(text.data(), text.data() + text.size(), found.index.value);
  return divergence_text(found) == text ? std::optional{found} : std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::runtime
