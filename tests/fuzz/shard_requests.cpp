// SPDX-License-Identifier: BSL-1.0
// A data shard survives any snapshot and any requests, and its own snapshot restores it.
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

#include "synod/runtime/shard/machine/typed_shard.hpp"

namespace {

struct add {
  std::uint32_t amount;
};
struct get_sum {};
struct adder {
  using calls = synod::calls<add, get_sum>;
  std::uint32_t sum = 0;

  void apply(add const& a) { sum += a.amount; }
  bool prepare(synod::transaction, add const& a) const { return a.amount != 1; }
  void commit(synod::transaction, add const& a) { apply(a); }
  void abort(synod::transaction, add const&) {}
  std::uint32_t query(get_sum const&) const { return sum; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace sharding = synod::runtime::sharding;
  sharding::byte_view const input = std::as_bytes(std::span{data, size});
  auto const shard = sharding::shard_factory<adder>()(0, 2);
  (void)shard->restored(input);

  std::array<std::byte, 64> out{};
  synod::detail::byte_reader from{input};
  for (std::uint64_t index = 1;; ++index) {
    sharding::data_request request;
    if (!from.get(request)) break;
    sharding::byte_string const bytes = sharding::request_bytes(request);
    shard->query(bytes, out);
    shard->apply({{index}, {index}, {1}}, bytes, out);
  }
  sharding::byte_string saved;
  shard->save(saved);
  auto const again = shard->restored(saved);
  if (!again || (*again)->fingerprint() != shard->fingerprint()) std::abort();
  return 0;
}
