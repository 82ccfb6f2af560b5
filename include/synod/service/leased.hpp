// SPDX-License-Identifier: BSL-1.0
// Calls to a machine on behalf of a lease.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/enrollment.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI {

/// What `replicated::lease` returns. Do not call through it after the client is destroyed.
///
///     auto mine = jobs.lease(10s).value();
///     auto job = mine.call(take{}, {.timeout = 1min});
template <class Machine>
class [[nodiscard]] leased : public lease {
 public:
  /// Sets the call's member `lease` and sends it.
  ///
  /// A command can wait its turn. It then has a member `std::uint64_t request`, which this also
  /// sets, and names two calls whose members are `lease` and `request`:
  /// - its own `apply` returns `std::optional<T>`: the result, or nothing if it enrolled the
  /// caller;
  /// - `using wait_query = ...;` returns `blocking<T>`;
  /// - `using withdraw_command = ...;` is sent after a timeout or cancellation. It must undo the
  ///   request whether that is waiting, already served, or absent.
  ///
  /// The caller then gets a `reply<T>`, which is never `unknown`.
  template <class Call, class Token = use_blocking>
  auto call(Call request, call_options const& options = {}, Token&& token = {}) const& {
    static_assert(detail::names_lease<Call>,
                  "lease: the call needs a member `synod::lease_id lease`");
    request.lease = id();
    if constexpr (detail::enrolls<Call>) {
      return detail::run_operation<answer_of<Machine, typename Call::wait_query>>(
          machine_.clock(), options, std::forward<Token>(token),
          [self = *this, command = std::move(request)](call_options const& chosen, auto then) {
            detail::enroll(self.machine_, self, command, chosen, std::move(then));
          });
    } else {
      return machine_.run(std::move(request), options, std::forward<Token>(token));
    }
  }
  /// @cond
  template <class Call>
  reply<answer_of<Machine, Call>> call(Call, call_options const& = {},
                                       auto&&...) const&& SYNOD_NAME_THE_GUARD;
  /// @endcond

 private:
  friend replicated<Machine>;

  leased(lease granted, detail::channel<Machine> machine)
      : lease(std::move(granted)), machine_(machine) {}

  template <class Token = use_blocking>
  static auto grant(replicated<Machine> const& machine, duration ttl, Token&& token = {}) {
    detail::channel<Machine> const to{machine};
    return detail::run_operation<leased>(
        to.clock(), {}, std::forward<Token>(token),
        [to, ttl, table = detail::leases_on(machine)](call_options const& options,
                                                      detail::completion<leased> const& then) {
          detail::start_lease(table, ttl, options, [to, then](reply<lease> granted) {
            granted ? then(leased{*std::move(granted), to}) : then(granted.status());
          });
        });
  }

  detail::channel<Machine> machine_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
