// SPDX-License-Identifier: BSL-1.0
// The client of a `store_machine`: keys, ranges, transactions and watches.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_transact.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/coordination/transaction.hpp"
#include "synod/coordination/watcher.hpp"
#include "synod/service/pages.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Thread-safe and cheap to copy. All reads are linearizable. It must not be used after its service
/// or client is destroyed.
class store {
 public:
  template <class Machine>
  explicit store(replicated<Machine> const& machine, transact_options limits = {})
      : store(synod::detail::mvcc::store_on_synod(machine), limits) {}
  explicit store(synod::detail::mvcc::backend_ptr backend, transact_options limits = {})
      : backend_(std::move(backend)), limits_(limits) {}
  /// @cond
  template <synod::detail::temporary_client Client>
  explicit store(Client&&, transact_options = {}) SYNOD_NAME_THE_CLIENT;
  /// @endcond

  /// Runs a range, put, erase or txn, and yields its whole `store_result`. If a write took effect
  /// but a later page of its result fails, the status is `response_too_large`.
  template <class Token = use_blocking>
  auto execute(store_calls::operation request, call_options const& options = {},
               Token&& token = {}) const {
    return synod::detail::run_operation<store_result>(
        backend_->clock(), options, std::forward<Token>(token),
        [backend = backend_, call = std::move(request)](call_options const& chosen,
                                                        auto then) mutable {
          synod::detail::mvcc::collect(backend, std::move(call), chosen, std::move(then));
        });
  }
  /// Yields a `std::optional<key_value>`.
  template <class Token = use_blocking>
  auto get(std::string key, call_options const& options = {}, Token&& token = {}) const {
    using item = std::optional<key_value>;
    return synod::detail::run_operation<item>(
        backend_->clock(), options, std::forward<Token>(token),
        [backend = backend_, call = store_calls::operation{store_calls::range{{std::move(key)}}}](
            call_options const& chosen, auto then) {
          backend->send(call, chosen, [done = std::move(then)](reply<store_result> response) {
            if (!response) return done(response.status());
            store_result found = *std::move(response);
            done(found.items.empty() ? item{} : item{std::move(found.items.front())});
          });
        });
  }
  template <class Token = use_blocking>
  auto put(std::string key, std::string value, call_options const& options = {},
           Token&& token = {}) const {
    return execute(store_calls::put{std::move(key), std::move(value)}, options,
                   std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto erase(std::string key, call_options const& options = {}, Token&& token = {}) const {
    return erase_range({std::move(key)}, options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto erase_range(key_range keys, call_options const& options = {}, Token&& token = {}) const {
    return execute(store_calls::erase{std::move(keys)}, options, std::forward<Token>(token));
  }

  /// A lazy view of one revision. The timeout applies to each page. A range that is not sorted by
  /// key is fetched whole.
  paged_view<key_value> scan(key_range keys, call_options const& options = {}) const {
    return scan(store_calls::range{std::move(keys)}, options);
  }
  template <class = void>  // so that `scan({"a", "b"})` prefers the overload above
  paged_view<key_value> scan(store_calls::range request, call_options const& options = {}) const {
    return scan_range(std::move(request), options);
  }
  /// The keys attached to a lease, in order. Each page shows the state when it is fetched.
  paged_view<std::string> lease_keys(lease_id id, call_options const& options = {}) const;

  /// Runs `function(transaction&)` as a strictly serializable transaction and yields its value. It
  /// may run many times, so it must have no other effects. An `unknown` commit is never retried.
  ///
  /// With a callback or completion token, the function runs in the client's thread, once more for
  /// each distinct read, and must neither block nor throw.
  template <class Function, class Token = use_blocking>
  auto transact(Function function, call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::mvcc::run_transaction<synod::detail::mvcc::transaction_runner>(
        backend_, limits_, std::move(function), options, std::forward<Token>(token));
  }

  /// Yields a `watcher`. If the start is compacted, its first `next` reports that.
  template <class Token = use_blocking>
  auto watch(key_range keys, watch_options const& what = {}, call_options const& options = {},
             Token&& token = {}) const {
    store_calls::watch const call{
        std::move(keys), {what.start_revision}, store_calls::watch_mode::start,
        what.prev_kv,    what.no_put,           what.no_delete};
    return synod::detail::run_operation<watcher>(
        backend_->clock(), options, std::forward<Token>(token),
        [backend = backend_, call, what](call_options const& chosen, auto then) {
          auto const stream =
              std::make_shared<synod::detail::mvcc::watch_stream>(backend, call, what);
          backend->send(call, chosen,
                        [stream, done = std::move(then)](reply<store_calls::watch_page> first) {
                          if (!first) return done(first.status());
                          stream->start(*std::move(first));
                          done(watcher{stream});
                        });
        });
  }

  /// Discards the history before `revision`. Yields the `store_status`.
  template <class Token = use_blocking>
  auto compact(std::int64_t revision, call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::mvcc::run_call<store_status>(backend_, store_calls::compact{revision},
                                                       options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto status(call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::mvcc::run_call<store_status>(backend_, store_calls::status{}, options,
                                                       std::forward<Token>(token));
  }

 private:
  SYNOD_LAZY paged_view<key_value> scan_range(store_calls::range request,
                                              call_options const& options) const;

  synod::detail::mvcc::backend_ptr backend_;
  transact_options limits_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
