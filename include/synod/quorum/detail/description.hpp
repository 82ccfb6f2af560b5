// SPDX-License-Identifier: BSL-1.0
// Memberships described once, for the codec, printing and relabelling. Apart from membership.hpp,
// so that it needs no reflection.
#pragma once

#include <cstddef>

#include "synod/quorum/membership.hpp"
#include "synod/reflect/detail/accessor.hpp"
#include "synod/reflect/detail/base_types.hpp"

namespace synod::inline SYNOD_ABI {

constexpr role_change last_value(role_change) { return role_change::updated; }
constexpr char const* name_of(role_change b) {
  constexpr char const* names[] = {"voter", "learner", "witness", "removed", "updated"};
  return names[static_cast<int>(b)];
}

}  // namespace synod::inline SYNOD_ABI

BOOST_HANA_ADAPT_STRUCT(synod::group_member, node, incoming, outgoing, learner, learner_next,
                        witness, joining, retiring);
BOOST_HANA_ADAPT_STRUCT(synod::membership_change, node, role);

// BOOST_HANA_ADAPT_STRUCT takes no template.
template <std::size_t N>
struct boost::hana::accessors_impl<synod::basic_membership<N>> {
  static constexpr auto apply() {
    using type = synod::basic_membership<N>;
    return hana::make_tuple(SYNOD_ACCESSOR(type, members), SYNOD_ACCESSOR(type, auto_leave));
  }
};
