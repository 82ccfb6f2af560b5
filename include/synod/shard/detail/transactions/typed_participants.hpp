// SPDX-License-Identifier: BSL-1.0
// Encodes the arguments of `transact`, and decodes their responses.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/shard/detail/calls/call_observer.hpp"
#include "synod/shard/detail/calls/shard_key.hpp"
#include "synod/shard/detail/transactions/transaction_hooks.hpp"
#include "synod/shard/detail/transactions/transaction_runner.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

template <class T>
inline constexpr bool is_keyed = false;
template <class Call>
inline constexpr bool is_keyed<keyed_call<Call>> = true;
template <class Call>
inline constexpr bool is_keyed<std::vector<keyed_call<Call>>> = true;
/// The result of `synod::on`, or a vector of those.
template <class T>
concept keyed_calls = is_keyed<T>;
template <class T>
concept operation_token = !is_keyed<std::decay_t<T>> && !std::is_convertible_v<T, call_options>;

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

  template <class Call>
  void add(keyed_call<Call> const& one) {
    static_assert(call_of<Call, Machine>, "the machine does not name this in its list of `calls`");
    static_assert(
        !call_of<Call, Machine> || question_of<Call, Machine> || transactional<Call, Machine>,
        "transact: a command needs the members prepare, commit and abort, each taking "
        "(synod::transaction, Command const&)");
    if constexpr (call_of<Call, Machine>)
      work.push_back(sharding::keyed_participant<Machine>(one, shards, action::prepare));
  }
};

template <class Machine>
struct call_reporter {
  call_observer& to;

  template <class Call>
  void add(keyed_call<Call> const& one) {
    if constexpr (call_of<Call, Machine>) {
      to.on_call({one.key, qualified_type_name<Call>(), question_of<Call, Machine>,
                  sharding::call_bytes<Machine>(one.call)});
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
      if (auto value = decode_any_form<response>(bytes.subspan(1))) return *std::move(value);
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

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
