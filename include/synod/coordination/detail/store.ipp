// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/store.hpp.
#pragma once

#include "synod/coordination/store.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE paged_view<key_value> store::scan_range(store_calls::range request,
                                                          call_options const& options) const {
  return paged_view<key_value>{synod::detail::follow_cursor<key_value>(
      synod::detail::mvcc::scan_query{std::move(request)},
      [backend = backend_, options](auto const& query) {
        return synod::detail::mvcc::scan_page(backend, query, options);
      })};
}

SYNOD_INLINE paged_view<std::string> store::lease_keys(lease_id id,
                                                       call_options const& options) const {
  return paged_view<std::string>{synod::detail::follow_cursor<std::string>(
      store_calls::lease_keys{id}, [backend = backend_, options](auto const& query) {
        return synod::detail::mvcc::run_call<synod::detail::mvcc::key_page>(backend, query,
                                                                            options);
      })};
}

}  // namespace synod::inline SYNOD_ABI::coordination
