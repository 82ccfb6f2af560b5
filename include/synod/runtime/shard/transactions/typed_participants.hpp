// SPDX-License-Identifier: BSL-1.0
// Encodes keyed calls and the arguments of `transact`, and decodes their responses.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/machine/transaction_hooks.hpp"
#include "synod/runtime/shard/transactions/call_observer.hpp"
#include "synod/runtime/shard/transactions/transaction_runner.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// An argument of `transact`: a call, the result of `synod::on`, or a vector of either.
template <class T>
struct argument {
  using call = T;
  static constexpr key_source source = key_source::call;
  static keyed_call<T> keyed(T&& one) { return sharding::with_own_key(std::move(one)); }
};
template <class Call>
struct argument<keyed_call<Call>> {
  using call = Call;
  static constexpr key_source source = key_source::either;
  static keyed_call<Call> keyed(keyed_call<Call>&& one) { return std::move(one); }
};
template <class T>
struct argument<std::vector<T>> : argument<T> {
  static auto keyed(std::vector<T>&& all) {
    if constexpr (argument<T>::source == key_source::either) {
      return std::move(all);
    } else {
      std::vector<keyed_call<T>> converted;
      converted.reserve(all.size());
      for (T& one : all) converted.push_back(argument<T>::keyed(std::move(one)));
      return converted;
    }
  }
};
template <class T>
auto keyed_arguments(T one) {
  return argument<T>::keyed(std::move(one));
}
template <class... Each>
auto keyed_arguments(std::tuple<Each...> all) {
  return std::apply(
      [](Each&... each) { return std::make_tuple(argument<Each>::keyed(std::move(each))...); },
      all);
}

/// Tells the arguments of `transact` from its options and its token.
template <class T, class Machine>
concept calls_to =
    !std::same_as<typename argument<T>::call, T> || declares_key<T> || call_of<T, Machine>;
template <class T, class Machine>
concept operation_token =
    !std::is_convertible_v<T, call_options> && !calls_to<std::decay_t<T>, Machine>;

template <class Machine, class Argument>
consteval detail::sharded_call_hook::id participant_mistake(std::type_identity<Argument>) {
  using call = typename argument<Argument>::call;
  if constexpr (!call_of<call, Machine>) {
    return detail::sharded_call_hook::bad_unlisted;
  } else if constexpr (!question_of<call, Machine> && !transactional<call, Machine>) {
    return detail::sharded_call_hook::bad_participant;
  } else {
    return sharding::key_mistake<call>(argument<Argument>::source);
  }
}
template <class Machine, class... Each>
consteval detail::sharded_call_hook::id participant_mistake(
    std::type_identity<std::tuple<Each...>>) {
  return detail::first_wrong(detail::sharded_call_hook::none,
                             sharding::participant_mistake<Machine>(std::type_identity<Each>{})...);
}

/// False if the call names a key that `own` does not lock.
template <class Call>
bool has_own_key(std::string_view own, Call const& call) {
  return sharding::all_keys(call, [&](std::string_view key) { return key == own; });
}

/// The result refers to `call`.
template <class Machine, class Call>
keyed_request keyed_request_for(std::string_view key, Call const& call) {
  return {lock_key(key), !question_of<Call, Machine>, std::addressof(call),
          detail::typed_call<Machine, Call>::size(std::addressof(call)),
          &detail::typed_call<Machine, Call>::write};
}

/// Passes the `reply` to a `Then`.
template <class Machine, class Call, class Then>
class typed_waiter final : public keyed_waiter {
 public:
  template <class Given>
  typed_waiter(transaction_runner runner, call_options const& chosen, Given&& then)
      : keyed_waiter(chosen), runner_(std::move(runner)), then_(std::forward<Given>(then)) {}

  void finish(call_status status, byte_view response) override {
    using typed_reply = reply<answer_of<Machine, Call>>;
    then_(status == call_status::done ? read_reply<Machine, Call>(response) : typed_reply{status});
  }
  void on_locked(std::unique_ptr<keyed_waiter> self, byte_view request) override {
    runner_.queue_for_lock(request, std::move(self));
  }

 private:
  transaction_runner runner_;
  Then then_;
};

template <class Machine, class Call>
participant keyed_participant(keyed_call<Call> const& one, std::uint32_t shards, action command) {
  constexpr bool writes = !question_of<Call, Machine>;
  return {shard_of(one.key, shards),
          {lock_request{lock_key(one.key), writes}},
          writes ? command : action::query,
          sharding::call_bytes<Machine>(one.call)};
}

/// Calls `to.add` for each `keyed_call` in the arguments of `transact`.
template <class Call>
void add_each(auto& to, keyed_call<Call> const& one) {
  to.add(one);
}
template <class Call>
void add_each(auto& to, std::vector<keyed_call<Call>> const& all) {
  for (keyed_call<Call> const& one : all) to.add(one);
}
template <class... Each>
void add_each(auto& to, std::tuple<Each...> const& all) {
  std::apply([&](auto const&... each) { (sharding::add_each(to, each), ...); }, all);
}

template <class Machine>
struct participant_encoder {
  std::uint32_t shards;
  std::vector<participant> work{};
  bool has_wrong_key = false;

  template <class Call>
  void add(keyed_call<Call> const& one) {
    if constexpr (has_keys<Call>)
      has_wrong_key = has_wrong_key || !sharding::has_own_key(one.key, one.call);
    if constexpr (call_of<Call, Machine>)
      work.push_back(sharding::keyed_participant<Machine>(one, shards, action::prepare));
  }
};

template <class Machine>
struct call_reporter {
  call_observer& to;

  template <class Call>
  void add(keyed_call<Call> const& one) {
    add(one.key, one.call);
  }
  template <class Call>
  void add(std::string_view key, Call const& call) {
    if constexpr (call_of<Call, Machine>) {
      if (!sharding::has_own_key(key, call)) return;  // it will be rejected
      to.on_call({key, detail::qualified_type_name<Call>(), question_of<Call, Machine>,
                  sharding::call_bytes<Machine>(call)});
    }
  }
};

/// The result has the shape of the arguments.
template <class Machine>
class response_decoder {
 public:
  explicit response_decoder(responses all) : all_(std::move(all)) {}

  template <class Call>
  participant_response<Machine, Call> next() {
    using response = participant_response<Machine, Call>;
    byte_view const bytes = all_[at_++];
    if (!bytes.empty()) {
      if (auto value = detail::decode_response<response>(bytes)) return *std::move(value);
    }
    is_readable_ = false;
    return {};
  }
  template <class Call>
  auto take(keyed_call<Call> const&) {
    return next<Call>();
  }
  template <class Call>
  auto next(std::size_t count) {
    std::vector<participant_response<Machine, Call>> values;
    values.reserve(count);
    while (values.size() < count) values.push_back(next<Call>());
    return values;
  }
  template <class Call>
  auto take(std::vector<keyed_call<Call>> const& all) {
    return next<Call>(all.size());
  }
  template <class... Each>
  auto take(std::tuple<Each...> const& all) {
    // Braces evaluate from left to right.
    return std::apply(
        [this](Each const&... each) {
          return std::tuple<decltype(this->take(each))...>{this->take(each)...};
        },
        all);
  }

  template <class T>
  reply<T> checked(T value) const {
    if (!is_readable_) return call_status::answer_unreadable;
    return reply<T>{std::move(value)};
  }

 private:
  responses all_;
  std::size_t at_ = 0;
  bool is_readable_ = true;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
