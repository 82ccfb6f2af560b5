// SPDX-License-Identifier: BSL-1.0
// Any bytes as a history claim, a cluster identity, and a history, join or quorum note: what is
// accepted survives a round trip.
#include "synod/runtime/plain/history_claim.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>

#include "synod/runtime/node/cluster_identity.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "synod/runtime/plain/member_table.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace node = synod::runtime;
  auto const bytes = std::as_bytes(std::span{data, size});
  if (auto const claim = node::decode_claim(bytes)) {
    auto const again = node::encode_claim(*claim);
    if (again.size() > size || !std::equal(again.begin(), again.end(), bytes.begin())) std::abort();
  }
  if (auto const identity = node::decode_identity(bytes)) {
    auto const again = node::encode_identity(*identity);
    if (again.size() > size || !std::equal(again.begin(), again.end(), bytes.begin())) std::abort();
  }
  if (auto const history = node::parse_history({reinterpret_cast<char const*>(data), size})) {
    if (node::parse_history(node::history_text(*history)) != history) std::abort();
  }
  std::string const text(data, data + size);
  if (auto const rule = node::parse_summary(text)) {
    if (node::parse_summary(node::summary_text(*rule)) != rule) std::abort();
  }
  if (auto const table = node::parse_table(text)) {
    if (node::parse_table(node::table_text(*table)) != table) std::abort();
  }
  auto const at = node::parse_join_position(text);
  std::string const written =
      std::to_string(at.index.value) + " " + std::to_string(at.ballot.value);
  if (node::parse_join_position(written) != at) std::abort();
  return 0;
}
