// SPDX-License-Identifier: BSL-1.0
// The frames of a sharded service: whatever is accepted encodes to the same bytes.
#include "synod/runtime/shard/protocol/mesh_frames.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "synod/runtime/shard/network/request_server.hpp"

namespace {

using namespace synod::runtime::sharding;

void require_equal(byte_view a, byte_view b) {
  if (!std::equal(a.begin(), a.end(), b.begin(), b.end())) std::abort();
}

void check_notice(byte_view body) {
  auto const notice = synod::decode<mesh_notice>(body);
  if (!notice) return;
  require_equal(mesh_bytes(*notice), body);
  auto const* const sent = std::get_if<introduction>(&*notice);
  if (sent == nullptr || !sent->ledger.is_valid_for({1})) return;
  disk_ledger witness;
  witness.merge(sent->ledger);
  if (witness.merge(sent->ledger)) std::abort();
  witness.add_boot({2}, {.disk = 2, .boot = 1});
  (void)synod::runtime::admit(witness.evidence({2}, {1}), sent->ledger.evidence({1}, {2}));
}

void check_records(byte_view body) {
  std::vector<std::byte> copy;
  auto const failed = read_calls(body, [&](call_record const& each) {
    synod::machine::detail::append(copy, each);
    return each.verb == call_verb::respond || is_valid_request(each);
  });
  if (!failed) require_equal(copy, body);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  byte_view const body = std::as_bytes(std::span(data, size));
  check_notice(body);
  check_records(body);
  auto const hello = read_mesh_hello(body);
  auto const rejection = hello ? check_hello(*hello, {}) : std::nullopt;
  if (rejection && mesh_bytes(*rejection).size() >= synod::runtime::max_hello_bytes) std::abort();
  return 0;
}
