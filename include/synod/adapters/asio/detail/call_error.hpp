// SPDX-License-Identifier: BSL-1.0
// Why a call has no answer, where it is no error of the network.
// Its names are public; its path is not.
#pragma once

#include <boost/system/error_code.hpp>
#include <string>
#include <type_traits>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters {

enum class call_error {
  refused = 1,  ///< by a policy, such as an open circuit breaker: nothing was sent
};

inline boost::system::error_category const& call_category() noexcept {
  class category final : public boost::system::error_category {
    char const* name() const noexcept override { return "synod.call"; }
    std::string message(int) const override { return "rejected by a policy, nothing was sent"; }
  };
  static category const only;
  return only;
}

inline boost::system::error_code make_error_code(call_error what) noexcept {
  return {static_cast<int>(what), call_category()};
}

}  // namespace synod::inline SYNOD_ABI::adapters

template <>
struct boost::system::is_error_code_enum<synod::adapters::call_error> : std::true_type {};
