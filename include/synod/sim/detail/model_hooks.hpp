// SPDX-License-Identifier: BSL-1.0
// Checks the optional members of a simulator's model, observer and workload
// (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T, class Message>
concept trims_messages =
    requires(Message& message, std::uint32_t count) { T::trim(message, count); };

template <class Model, class Message>
consteval sim_model_hook::id wrong_sim_model_hook() {
  using hook = sim_model_hook;
  constexpr bool has_stopped = requires(Model& model, std::size_t slot) { model.stopped(slot); };
  constexpr bool has_left = requires(Model& model, std::size_t slot) {
    { model.left(slot) } -> std::same_as<void>;
  };
  constexpr bool judges_age = requires(Model& model, std::size_t slot, error const& why) {
    { model.is_too_old(slot, why) } -> std::same_as<bool>;
  };
  constexpr bool trims = trims_messages<Model, Message> || is_checked_wrapper<Model>;
  return first_wrong(SYNOD_MISTYPED(hook, Model, stopped, has_stopped),
                     SYNOD_MISTYPED(hook, Model, left, has_left),
                     SYNOD_MISTYPED(hook, Model, is_too_old, judges_age),
                     SYNOD_MISTYPED(hook, Model, trim, trims),
                     SYNOD_MISTYPED_FLAG(hook, Model, charges_time));
}

template <sim_model_hook::id Wrong, class Model>
struct hook_report<Wrong, Model> {
  using hook = sim_model_hook;
  static_assert(is_not(Wrong, hook::stopped),
                "sim: the model's hook is: void stopped(std::size_t slot)");
  static_assert(is_not(Wrong, hook::left), "sim: the model's hook is: void left(std::size_t slot)");
  static_assert(is_not(Wrong, hook::is_too_old),
                "sim: the model's hook is: bool is_too_old(std::size_t slot, error const&)");
  static_assert(is_not(Wrong, hook::trim),
                "sim: the model's hook is: static void trim(message&, std::uint32_t count)");
  static_assert(is_not(Wrong, hook::charges_time),
                "sim: write `static constexpr bool charges_time`");
};

template <class Observer>
consteval observer_hook::id wrong_observer_hook() {
  using hook = observer_hook;
  using message = typename Observer::core::message;
  using members = basic_membership<member_capacity_of<typename Observer::core>>;
  constexpr bool has_founders = requires(members const& all) { Observer::founders(all); };
  constexpr bool has_quorums = requires(std::size_t nodes) { Observer::quorums(nodes); };
  constexpr bool has_rule =
      requires { requires !std::is_member_pointer_v<decltype(&Observer::is_quorum)>; };
  constexpr bool counts = requires(message const& m) { Observer::entries_in(m); };
  constexpr bool trims = trims_messages<Observer, message>;
  return first_wrong(SYNOD_MISTYPED(hook, Observer, founders, has_founders),
                     SYNOD_MISTYPED(hook, Observer, quorums, has_quorums),
                     SYNOD_MISTYPED(hook, Observer, is_quorum, has_rule),
                     SYNOD_MISTYPED(hook, Observer, entries_in, counts),
                     SYNOD_MISTYPED(hook, Observer, trim, trims),
                     SYNOD_MISTYPED_FLAG(hook, Observer, check_quorum),
                     SYNOD_MISTYPED_FLAG(hook, Observer, pre_vote),
                     SYNOD_MISTYPED_FLAG(hook, Observer, changes_members));
}

template <observer_hook::id Wrong, class Observer>
struct hook_report<Wrong, Observer> {
  using hook = observer_hook;
  static_assert(is_not(Wrong, hook::founders),
                "observer: write `static membership founders(membership const& all)`");
  static_assert(is_not(Wrong, hook::quorums),
                "observer: write `static log_quorums quorums(std::size_t nodes)`");
  static_assert(
      is_not(Wrong, hook::is_quorum),
      "observer: `is_quorum` must be a static function that is a log_oracles::quorum_rule");
  static_assert(is_not(Wrong, hook::entries_in),
                "observer: write `static std::uint32_t entries_in(message const&)`");
  static_assert(is_not(Wrong, hook::trim),
                "observer: write `static void trim(message&, std::uint32_t count)`");
  static_assert(is_not(Wrong, hook::check_quorum),
                "observer: write `static constexpr bool check_quorum`");
  static_assert(is_not(Wrong, hook::pre_vote), "observer: write `static constexpr bool pre_vote`");
  static_assert(is_not(Wrong, hook::changes_members),
                "observer: write `static constexpr bool changes_members`");
};

template <class Workload>
inline constexpr workload_hook::id wrong_workload_hook =
    first_wrong(SYNOD_MISTYPED_FLAG(workload_hook, Workload, is_timed),
                SYNOD_MISTYPED_FLAG(workload_hook, Workload, charges_time));

template <workload_hook::id Wrong, class Workload>
struct hook_report<Wrong, Workload> {
  using hook = workload_hook;
  static_assert(is_not(Wrong, hook::is_timed), "workload: write `static constexpr bool is_timed`");
  static_assert(is_not(Wrong, hook::charges_time),
                "workload: write `static constexpr bool charges_time`");
};

template <class Observer, class Workload>
using replica_model_finding = first_finding<finding_of<wrong_observer_hook<Observer>(), Observer>,
                                            finding_of<wrong_workload_hook<Workload>, Workload>>;

}  // namespace synod::inline SYNOD_ABI::detail
