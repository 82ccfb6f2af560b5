// SPDX-License-Identifier: BSL-1.0
// A sharded state machine as its callers see it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <atomic>
#include <concepts>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <source_location>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/calls/shard_limits.hpp"
#include "synod/runtime/shard/calls/shard_target.hpp"
#include "synod/runtime/shard/transactions/typed_participants.hpp"
#include "synod/service/detail/operation.hpp"
#include "synod/shard/detail/shard_admin.hpp"
#include "synod/shard/transaction.hpp"

namespace synod::inline SYNOD_ABI {

template <class Machine>
class sharded;

namespace runtime::sharding {
template <class Machine>
transaction_runner runner_of(sharded<Machine> const& from) {
  return from.runner_;
}
}  // namespace runtime::sharding

/// What `sharded_service`, `sharded_client` and `sharded_cluster` have in common. Thread-safe.
///
/// Each shard has its own `Machine`. All operations together are strictly serializable, provided
/// that a call with a key touches only the state that belongs to that key. Operations block unless
/// they are given a callback or a completion token.
template <class Machine>
class sharded : public shard_admin {
  static_assert(!detail::is_disk_machine<Machine>, "shards cannot have a disk_machine");

  using key_view = runtime::sharding::key_view;
  using key_source = runtime::sharding::key_source;
  /// Each `transact` instantiates this itself, which keeps the backtrace of an error short.
  template <class... Each>
  using report = runtime::sharding::call_report<runtime::sharding::participant_mistake<Machine>(
                                                    std::type_identity<std::tuple<Each...>>{}),
                                                Each...>;

 public:
  sharded(sharded const&) = delete;
  sharded& operator=(sharded const&) = delete;

  /// Executes a command exactly once, or a query, on the shard of the key that it declares with a
  /// member `std::string_view shard_key() const`.
  template <class Call, class Token = use_blocking>
    requires(!runtime::sharding::meant_as_key<Call>)
  auto call(Call request, call_options const& options = {}, Token&& token = {}) const {
    constexpr bool is_listed = call_of<Call, Machine>;
    static_assert(is_listed, "the machine does not name this in its list of `calls`");
    if constexpr (is_listed) {
      static_assert(sizeof(runtime::sharding::key_report<Call, key_source::call>) != 0);
      if constexpr (runtime::sharding::declares_key<Call>) {
        return send(std::as_const(request).shard_key(), std::move(request), options,
                    std::forward<Token>(token));
      } else {  // reported above
        return send({}, std::move(request), options, std::forward<Token>(token));
      }
    } else {
      return reply<void>{call_status::not_understood};
    }
  }
  /// For a call that declares no key.
  template <class Request, class Token = use_blocking>
  auto call(key_view key, Request&& request, call_options const& options = {},
            Token&& token = {}) const {
    using type = std::remove_cvref_t<Request>;
    constexpr bool is_listed = call_of<type, Machine>;
    static_assert(is_listed, "the machine does not name this in its list of `calls`");
    if constexpr (is_listed) {
      static_assert(sizeof(runtime::sharding::key_report<type, key_source::argument>) != 0);
      return send(key, std::forward<Request>(request), options, std::forward<Token>(token));
    } else {
      return reply<void>{call_status::not_understood};
    }
  }

  /// The key's shard, for leases, locks, queues and calls that touch several keys. Its calls are
  /// isolated from all transactions on that shard. One that declares a key of another shard is
  /// `wrong_shard`. Valid as long as `*this`.
  replicated<Machine>& at(key_view key) const& {
    std::span const readers = runtime::sharding::key_readers<detail::all_calls<Machine>>::all;
    std::uint32_t const shards = shard_count_;
    std::lock_guard const lock(mutex_);
    auto& handle = shards == 0 ? early_handles_[std::string{key.text}]
                               : handles_[runtime::sharding::shard_of(key.text, shards)];
    if (!handle) handle = std::make_unique<shard_handle>(runner_, readers, key.text, shard_count_);
    return handle->machine;
  }
  replicated<Machine>& at(key_view) const&& = delete;  // name the service or client first

  /// Executes all participants or none. Each is a call that declares its key,
  /// `synod::on(key, call)`, or a vector of either. Yields a tuple with a response, or a vector of
  /// responses, for each. Queries see the state before the transaction; a command's response comes
  /// from its `prepare`.
  template <class... Each, class Token = use_blocking>
  auto transact(std::tuple<Each...> all, call_options const& options = {},
                Token&& token = {}) const {
    static_assert(sizeof(report<Each...>) != 0);
    return run(std::move(all), options, std::forward<Token>(token));
  }
  /// A single argument yields its response without a tuple.
  template <class A, class Token = use_blocking>
  auto transact(A a, call_options const& options = {}, Token&& token = {}) const {
    static_assert(sizeof(report<A>) != 0);
    return run(std::move(a), options, std::forward<Token>(token));
  }
  template <class A, runtime::sharding::calls_to<Machine> B, class Token = use_blocking>
  auto transact(A a, B b, call_options const& options = {}, Token&& token = {}) const {
    static_assert(sizeof(report<A, B>) != 0);
    return run(std::tuple{std::move(a), std::move(b)}, options, std::forward<Token>(token));
  }
  template <class A, runtime::sharding::calls_to<Machine> B, runtime::sharding::calls_to<Machine> C,
            class Token = use_blocking>
  auto transact(A a, B b, C c, call_options const& options = {}, Token&& token = {}) const {
    static_assert(sizeof(report<A, B, C>) != 0);
    return run(std::tuple{std::move(a), std::move(b), std::move(c)}, options,
               std::forward<Token>(token));
  }
  /// To add options or a token to more than three arguments, pass those as a `std::tuple`.
  template <runtime::sharding::calls_to<Machine>... Each>
    requires(sizeof...(Each) > 3)
  auto transact(Each... each) const {
    static_assert(sizeof(report<Each...>) != 0);
    return run(std::tuple{std::move(each)...}, {}, use_blocking{});
  }

  /// Runs a query on every shard at one instant. Yields the responses in the order of the shards.
  template <class Query, class Token = use_blocking>
  auto query_all(Query const& query, call_options const& options = {}, Token&& token = {}) const {
    constexpr bool is_query = call_of<Query, Machine> && question_of<Query, Machine>;
    static_assert(is_query, "query_all: this is not one of the machine's queries");
    if constexpr (is_query)
      static_assert(sizeof(runtime::sharding::key_report<Query, key_source::nowhere>) != 0);
    using response = std::vector<runtime::sharding::participant_response<Machine, Query>>;
    return start<response>(
        options, std::forward<Token>(token),
        [bytes = runtime::sharding::call_bytes<Machine>(query)](
            runner const& to, call_options const& rest, detail::completion<response> then) {
          std::uint32_t const shards = to.calls().shards();
          std::vector<runtime::sharding::participant> work(
              shards, {0, {runtime::sharding::lock_request{}}, action::query, bytes});
          for (std::uint32_t shard = 0; shard < shards; ++shard) work[shard].shard = shard;
          to.run(std::move(work), rest, decoding(std::move(then), [shards](decoder& from) {
                   return from.template next<Query>(shards);
                 }));
        });
  }

  // The same with a token and default options.
  template <class Call, runtime::sharding::operation_token<Machine> Token>
    requires(!runtime::sharding::meant_as_key<Call>)
  auto call(Call request, Token&& token) const {
    return call(std::move(request), call_options{}, std::forward<Token>(token));
  }
  template <class Request, runtime::sharding::operation_token<Machine> Token>
  auto call(key_view key, Request&& request, Token&& token) const {
    return call(key, std::forward<Request>(request), call_options{}, std::forward<Token>(token));
  }
  template <class A, runtime::sharding::operation_token<Machine> Token>
  auto transact(A a, Token&& token) const {
    static_assert(sizeof(report<A>) != 0);
    return run(std::move(a), {}, std::forward<Token>(token));
  }
  template <class A, runtime::sharding::calls_to<Machine> B,
            runtime::sharding::operation_token<Machine> Token>
  auto transact(A a, B b, Token&& token) const {
    static_assert(sizeof(report<A, B>) != 0);
    return run(std::tuple{std::move(a), std::move(b)}, {}, std::forward<Token>(token));
  }
  template <class A, class B, runtime::sharding::calls_to<Machine> C,
            runtime::sharding::operation_token<Machine> Token>
  auto transact(A a, B b, C c, Token&& token) const {
    static_assert(sizeof(report<A, B, C>) != 0);
    return run(std::tuple{std::move(a), std::move(b), std::move(c)}, {},
               std::forward<Token>(token));
  }
  template <class Query, runtime::sharding::operation_token<Machine> Token>
  auto query_all(Query const& query, Token&& token) const {
    return query_all(query, call_options{}, std::forward<Token>(token));
  }

 protected:
  /// Only stores the reference. The derived class ends all calls in its destructor.
  explicit sharded(runtime::sharding::shard_calls& to) : sharded(to, nullptr) {}
  sharded(runtime::sharding::shard_calls& to, runtime::sharding::call_observer* observer)
      : shard_admin(to), runner_(to), observer_(observer) {}
  ~sharded() = default;

 private:
  using runner = runtime::sharding::transaction_runner;
  using action = runtime::sharding::action;
  using decoder = runtime::sharding::response_decoder<Machine>;
  friend runner runtime::sharding::runner_of<Machine>(sharded const&);

  struct shard_handle final : runtime::sharding::shard_target {
    struct view final : replicated<Machine> {
      explicit view(detail::call_target& target) : replicated<Machine>(target) {}
    };
    shard_handle(runner const& to, std::span<runtime::sharding::key_reader const> readers,
                 std::string_view key, std::atomic<std::uint32_t>& shards)
        : runtime::sharding::shard_target(to,
                                          detail::call_types<Machine, detail::all_calls<Machine>>,
                                          readers, std::string{key}, shards) {}
    view machine{*this};
  };

  void observe(auto const& arguments) const {
    if (observer_ == nullptr) return;
    runtime::sharding::call_reporter<Machine> reporter{*observer_};
    runtime::sharding::add_each(reporter, arguments);
  }
  /// Calls `body(runner, options, completion<T>)` once, in the client's thread.
  template <class T, class Token, class Body>
  auto start(call_options const& options, Token&& token, Body body) const {
    return detail::run_operation<T>(
        runner_.calls().clock(), options, std::forward<Token>(token),
        [to = runner_, held = std::move(body)](call_options const& chosen,
                                               detail::completion<T> then) mutable {
          to.post(chosen, [to, own = std::move(held), done = std::move(then)](
                              call_status status, call_options const& rest) mutable {
            status == call_status::done ? own(to, rest, std::move(done)) : done(status);
          });
        });
  }
  /// `key` may point into `request`. Both are copied only for a token, which may start later.
  template <class Request, class Token>
  auto send(key_view key, Request&& request, call_options const& options, Token&& token) const {
    using response = answer_of<Machine, std::remove_cvref_t<Request>>;
    using handler = detail::completion<response>;
    if (observer_ != nullptr)
      runtime::sharding::call_reporter<Machine>{*observer_}.add(key.text, request);
    if constexpr (std::same_as<std::decay_t<Token>, use_blocking>) {
      return detail::run_blocking<response>(
          runner_.calls().clock(),
          [&](handler then) { submit_call(runner_, key.text, request, options, std::move(then)); },
          token.caller);
    } else if constexpr (detail::direct_callback<std::decay_t<Token>, response>) {
      submit_call(runner_, key.text, request, options, std::forward<Token>(token));
    } else {
      return detail::run_operation<response>(
          runner_.calls().clock(), options, std::forward<Token>(token),
          [to = runner_, one = runtime::sharding::with_key(key, std::forward<Request>(request))](
              call_options const& chosen, handler then) {
            submit_call(to, one.key, one.call, chosen, std::move(then));
          });
    }
  }
  template <class Call, class Then>
  static void submit_call(runner const& to, std::string_view key, Call const& call,
                          call_options const& options, Then&& then) {
    std::unique_ptr<runtime::sharding::keyed_waiter> waiter{
        new runtime::sharding::typed_waiter<Machine, Call, std::decay_t<Then>>(
            to, options, std::forward<Then>(then))};
    if constexpr (runtime::sharding::lists_keys<Call>) {
      if (!runtime::sharding::has_own_key(key, call))
        return to.reject(std::move(waiter), call_status::wrong_shard);
    }
    to.submit(runtime::sharding::keyed_request_for<Machine>(key, call), std::move(waiter));
  }
  auto run(auto given, call_options const& options, auto&& token) const {
    auto arguments = runtime::sharding::keyed_arguments(std::move(given));
    using response = decltype(std::declval<decoder&>().take(arguments));
    observe(arguments);
    return start<response>(
        options, std::forward<decltype(token)>(token),
        [all = std::make_shared<decltype(arguments)>(std::move(arguments))](
            runner const& to, call_options const& rest, detail::completion<response> then) {
          runtime::sharding::participant_encoder<Machine> encoder{to.calls().shards()};
          runtime::sharding::add_each(encoder, *all);
          if (encoder.has_wrong_key) return then(call_status::wrong_shard);
          to.run(std::move(encoder.work), rest,
                 decoding(std::move(then), [all](decoder& from) { return from.take(*all); }));
        });
  }
  template <class T, class Take>
  static auto decoding(detail::completion<T> then, Take const& take) {
    return [done = std::move(then), take](reply<runtime::sharding::responses> results) {
      if (!results) return done({results.status(), results.rejected_by()});
      decoder from{*std::move(results)};
      done(from.checked(take(from)));
    };
  }

  runner runner_;
  runtime::sharding::call_observer* observer_;
  mutable std::atomic<std::uint32_t> shard_count_ = 0;  ///< 0 until the first call through `at`
  mutable std::mutex mutex_;
  mutable std::map<std::uint32_t, std::unique_ptr<shard_handle>> handles_;
  mutable std::map<std::string, std::unique_ptr<shard_handle>> early_handles_;
};

/// The limits of each shard, with the lowest value where shards differ. Blocks. `not_understood`
/// during a rolling upgrade.
template <class Machine>
reply<std::vector<limit_info>> list_limits(
    sharded<Machine> const& service, call_options const& options = {},
    std::source_location by = std::source_location::current()) {
  return runtime::sharding::shard_limits<>{runtime::sharding::runner_of(service), options, by}
      .list();
}

/// Changes a limit by one log entry in each shard. Blocks, with the timeout for each of two steps.
/// A rejection changes nothing. After `unknown`, only some shards may have the value: repeat it.
template <class Machine, std::integral Number>
reply<void> set_limit(sharded<Machine> const& service, std::string_view name, Number value,
                      call_options const& options = {},
                      std::source_location by = std::source_location::current()) {
  if (std::cmp_less(value, 0)) return call_status::limit_out_of_range;
  return runtime::sharding::shard_limits<>{runtime::sharding::runner_of(service), options, by}.set(
      name, static_cast<std::uint64_t>(value));
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
