// SPDX-License-Identifier: BSL-1.0
// `submit` that gives a std::future.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <future>

#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Answer>
struct call_promise : std::promise<reply<Answer>> {
  static void hear(void* who, call_status status, void* answer) {
    auto* const promise = static_cast<call_promise*>(who);
    promise->set_value(reply_of<Answer>(status, answer));
    delete promise;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
