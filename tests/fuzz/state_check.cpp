// SPDX-License-Identifier: BSL-1.0
// Any bytes as a message, a marker and a note of the state check: what is accepted is canonical.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string_view>

#include "synod/node/detail/state_check_formats.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace node = synod::adapters::detail;
  auto const bytes = std::as_bytes(std::span{data, size});
  if (auto const message = node::decode_check(bytes)) {
    auto const again = node::encode_check(*message);
    if (again.size() > size || !std::equal(again.begin(), again.end(), bytes.begin())) std::abort();
  }
  if (auto const token = node::marker_token(bytes)) {
    auto const again = node::framed_marker(*token);
    if (again.size() != synod::framed_bytes(size) ||
        !std::equal(bytes.rbegin(), bytes.rend(), again.rbegin()))
      std::abort();
  }
  std::string_view const text{reinterpret_cast<char const*>(data), size};
  if (auto const found = node::parse_divergence(text)) {
    if (node::divergence_text(*found) != text) std::abort();
  }
  return 0;
}
