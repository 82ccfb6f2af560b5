// SPDX-License-Identifier: BSL-1.0
// Any bytes as each response that the etcd client reads.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "synod/adapters/etcd/detail/messages.hpp"

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  namespace etcd = synod::adapters::detail::etcd;
  std::string_view const bytes{reinterpret_cast<char const*>(data), size};
  for (auto const read : {etcd::read_range, etcd::read_put, etcd::read_erase, etcd::read_txn}) {
    auto const found = etcd::decode(bytes, read);
    // Paging continues after the last item, and watches after the revision.
    if (found && ((found->more && found->items.empty()) || found->revision + 1 <= 0)) std::abort();
  }
  (void)etcd::decode(bytes, etcd::read_watch);
  (void)etcd::decode(bytes, etcd::read_lease);
  (void)etcd::decode(bytes, etcd::read_token);
  (void)etcd::decode(bytes, etcd::read_member_fixes);
  return 0;
}
