// SPDX-License-Identifier: BSL-1.0
// Makes the service layer's internals visible in `coordination::detail`.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

using namespace synod::detail;
using synod::detail::completion;  // hides the unrelated `synod::completion`

}  // namespace synod::inline SYNOD_ABI::coordination::detail
