// SPDX-License-Identifier: BSL-1.0
// Any bytes as the messages and notes of the state check and of rejections, and as a marker: what
// is accepted is canonical.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string_view>

#include "synod/runtime/node/rejection_tally.hpp"
#include "synod/runtime/node/state_check_formats.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace node = synod::runtime;
  auto const bytes = std::as_bytes(std::span{data, size});
  if (auto const message = node::decode_check(bytes)) {
    auto const again = node::encode_check(*message);
    if (again.size() > size || !std::equal(again.begin(), again.end(), bytes.begin())) std::abort();
  }
  if (auto const report = node::decode_report(bytes)) {
    auto const again = node::encode_report(*report);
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
  auto const requests = synod::detail::requests_text(synod::detail::requests_in(text));
  if (synod::detail::requests_text(synod::detail::requests_in(requests)) != requests) std::abort();
  (void)synod::detail::failed_command_in(text);
  return 0;
}
