// SPDX-License-Identifier: BSL-1.0
// Optimistic transactions: read one revision, then commit if nothing that was read has changed.
#pragma once

#include <algorithm>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <source_location>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_paging.hpp"
#include "synod/coordination/transaction.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// The reads of one attempt.
struct read_set {
  std::int64_t revision = 0;  // fixed by the first read
  std::map<std::tuple<std::string, std::string, std::int64_t>, store_result> cache{};
  std::vector<api::compare> guards{};

  SYNOD_LAZY store_result const* find(key_range const& keys, std::int64_t limit) const;
  SYNOD_LAZY void add(key_range const& keys, std::int64_t limit, store_result found,
                      bool by_count = true);
  SYNOD_LAZY void guard(key_range const& keys, store_result const& found, bool by_count = true);
};

/// Blocking, the function runs in the caller's thread and waits for its reads. Otherwise it runs in
/// the client's thread, is interrupted by each new read, and runs again when that has arrived.
class transaction_runner : public std::enable_shared_from_this<transaction_runner> {
 public:
  using body = std::function<void(coordination::transaction&)>;

  transaction_runner(backend_ptr backend, coordination::transact_options limits,
                     call_options const& options, body function)
      : backend_(std::move(backend)),
        limits_(limits),
        deadline_(*backend_, options),
        body_(std::move(function)) {}
  virtual ~transaction_runner() = default;

  SYNOD_LAZY call_status run(std::source_location by);
  SYNOD_LAZY void start(completion<void> then);

 protected:
  // Ends each step, and keeps the runner alive until then.
  using resume = std::function<void()>;

  SYNOD_LAZY resume next_step();
  SYNOD_LAZY void step();

  /// Returns nothing if a read was not served.
  SYNOD_LAZY std::optional<std::vector<api::operation>> evaluate(
      coordination::transaction::source source);
  SYNOD_LAZY void fetch(key_range const& keys, std::int64_t limit, resume const& then);
  /// Adds the result to `reads_`, or else calls `retry` or `finish`.
  virtual void read(key_range const& keys, std::int64_t limit, resume const& then) {
    read_from_backend(keys, limit, then);
  }
  virtual void commit(std::vector<api::operation> writes, resume const& then) {
    commit_to_backend(writes, then);
  }
  SYNOD_LAZY void read_from_backend(key_range const& keys, std::int64_t limit, resume const& then);
  /// Moves from `writes`.
  SYNOD_LAZY void commit_to_backend(std::vector<api::operation>& writes, resume const& then);
  SYNOD_LAZY void retry(call_status reason, resume const& then);
  SYNOD_LAZY void resume_at(instant due, resume const& then);
  virtual void finish(call_status status, resume const& then) {
    outcome_ = status;
    then();
  }

  backend_ptr backend_;
  coordination::transact_options limits_;
  call_deadline deadline_;
  body body_;
  completion<void> then_;
  read_set reads_;
  duration pause_;  // the longest that the last retry could draw
  std::uint32_t attempts_ = 0;
  std::optional<call_status> outcome_;
};

/// A transaction's function, and the value of its latest run.
template <class Function>
struct transaction_body {
  using value_type =
      std::remove_cvref_t<std::invoke_result_t<Function&, coordination::transaction&>>;
  static_assert(!std::is_same_v<value_type, call_status>,
                "transact: a returned call_status would be mistaken for that of the transaction");

  Function function;
  std::optional<reply<value_type>> latest{};

  void operator()(coordination::transaction& attempt) {
    if constexpr (std::is_void_v<value_type>) {
      function(attempt);
      latest.emplace(call_status::done);
    } else {
      latest.emplace(function(attempt));
    }
  }
  reply<value_type> take(call_status outcome) {
    if (outcome != call_status::done) return outcome;
    return *std::move(latest);
  }
};

template <class Runner, class Backend, class Function, class Token>
auto run_transaction(Backend const& backend, coordination::transact_options limits,
                     Function function, call_options const& options, Token&& token) {
  using body_type = transaction_body<Function>;
  auto const body = std::make_shared<body_type>(body_type{std::move(function)});
  if constexpr (std::same_as<std::decay_t<Token>, use_blocking>) {
    return body->take(Runner{backend, limits, options, std::ref(*body)}.run(token.caller));
  } else {
    return detail::run_operation<typename body_type::value_type>(
        backend->clock(), options, std::forward<Token>(token),
        [backend, limits, body](call_options const& chosen, auto then) {
          std::make_shared<Runner>(backend, limits, chosen, std::ref(*body))
              ->start([body, done = std::move(then)](reply<void> outcome) {
                done(body->take(outcome.status()));
              });
        });
  }
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_transact.ipp"
#endif
