// SPDX-License-Identifier: BSL-1.0
// Any bytes as a history claim and as a history or join note: what is accepted survives a round
// trip.
#include "synod/node/detail/history_claim.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <string>

#include "synod/raft/detail/join_position.hpp"

namespace {
struct one_note {
  std::string text;
  std::optional<std::string> note(char const*) const { return text; }
};
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace node = synod::adapters::detail;
  auto const bytes = std::as_bytes(std::span{data, size});
  if (auto const claim = node::decode_claim(bytes)) {
    auto const again = node::encode_claim(*claim);
    if (again.size() > size || !std::equal(again.begin(), again.end(), bytes.begin())) std::abort();
  }
  if (auto const history = node::parse_history({reinterpret_cast<char const*>(data), size})) {
    if (node::parse_history(node::history_text(*history)) != history) std::abort();
  }
  using synod::detail::stored_join_position;
  auto const at = stored_join_position(one_note{std::string(data, data + size)});
  one_note const written{std::to_string(at.index.value) + " " + std::to_string(at.ballot.value)};
  if (stored_join_position(written) != at) std::abort();
  return 0;
}
