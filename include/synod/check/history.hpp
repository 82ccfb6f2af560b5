// SPDX-License-Identifier: BSL-1.0
// What clients did and saw, and the sequential object it is held against.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <type_traits>

#include "synod/base/detail/error.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI {

/// A sequential object: a regular value that is the state itself.
///
///     struct my_model {
///       using input = ...;    // what a client asks
///       using output = ...;   // what it is told
///       // Takes the operation as the next one: whether it may have been answered like this.
///       Without
///       // an answer it is always possible. The state afterwards follows from the input alone.
///       bool step(input const&, std::optional<output> const&);
///       // Equal states have equal fingerprints. Not needed where the state is `reflected`.
///       std::uint64_t fingerprint() const;
///       // Optional. Operations of different parts do not touch each other: each part is an object
///       // of its own and is judged alone, which is what makes long histories feasible. Ordered.
///       static key partition(input const&);
///       // Optional: whether an operation so answered leaves every state as it is. Spares much.
///       static bool only_looks(input const&, std::optional<output> const&);
///       // Optional: which states it can have been between. Ends most searches early.
///       static transition<my_model> transition_of(input const&, std::optional<output> const&);
///       // Optional, beside it: whether operations whose `after` is not told, alone, may turn this
///       // state into that one. Without it they may.
///       bool may_become(my_model const& later) const;
///       // Optional: what the state holds outside of itself, for the bound on memory.
///       std::size_t bytes() const;
///     };
template <class Model>
concept sequential_model = std::regular<Model> &&
                           (reflected<Model> ||
                            requires(Model const& state) {
                              { state.fingerprint() } -> std::convertible_to<std::uint64_t>;
                            }) &&
                           requires(Model state, typename Model::input const& asked,
                                    std::optional<typename Model::output> const& answered) {
                             { state.step(asked, answered) } -> std::same_as<bool>;
                           };

/// What an operation tells of the states around it.
template <class State>
struct transition {
  /// The only state in which it can have been answered so; without an answer: in which it has an
  /// effect. Empty: there are several.
  std::optional<State> before{};
  /// The only state that it can lead to, other than the one that it met. Empty: there are several.
  std::optional<State> after{};
  /// Whether it leads to `after` from every state, and is answered the same in all of them.
  bool blind = false;
};

/// A model whose operations tell their transitions.
template <class Model>
concept telling_transitions =
    sequential_model<Model> && requires(typename Model::input const& asked,
                                        std::optional<typename Model::output> const& answered) {
      { Model::transition_of(asked, answered) } -> std::same_as<transition<Model>>;
    };

/// Operations of different parts do not touch each other.
template <class Model>
concept partitioned_model =
    sequential_model<Model> && requires(typename Model::input const& asked) {
      { Model::partition(asked) } -> std::totally_ordered;
    };

/// A model that can be told: its operations and its state.
template <class Model>
concept telling_model =
    sequential_model<Model> && requires(Model const& state, typename Model::input const& asked,
                                        std::optional<typename Model::output> const& answered) {
      { Model::text(asked, answered) } -> std::convertible_to<std::string>;
      { state.text() } -> std::convertible_to<std::string>;
    };

/// One operation of a history. What makes it:
///   answered          output and returned
///   answer not known  returned alone: it took effect, nobody can say with which answer
///   open              neither: it may take effect at any time after the call, also after all
///                     others, or never (a time-out, a lost connection, a killed server)
/// An operation that certainly had no effect and says nothing does not belong into a history.
template <class Model>
struct operation {
  using model = Model;

  typename Model::input input{};
  std::optional<typename Model::output> output{};
  instant called;                     ///< not later than the request could first take effect
  std::optional<instant> returned{};  ///< not earlier than the answer was there
  std::uint64_t client = 0;           ///< for people; the judgement does not use it

  /// `client 3 [60, 70] get "k" -> "old"`
  template <text_stream Stream>
    requires telling_model<Model>
  friend Stream& operator<<(Stream& out, operation const& one) {
    out << "client " << one.client << " [" << one.called.ns << ", ";
    one.returned ? void(out << one.returned->ns) : void(out << "open");
    std::string const text = Model::text(one.input, one.output);
    out << "] " << text.c_str();
    if (!one.output) out << (one.returned ? " -> answer not known" : " -> no answer");
    return out;
  }
};

namespace detail {

// The model of the operations that stand in a row; `not_a_history` for anything else.
struct not_a_history {};
template <class History>
struct history_traits {
  using model = not_a_history;
};
template <class History>
  requires requires(History const& history) {
    typename std::remove_cvref_t<decltype(*std::data(history))>::model;
    std::span(history);
  }
struct history_traits<History> {
  using model =
      typename std::remove_cvref_t<decltype(*std::data(std::declval<History const&>()))>::model;
};
template <class History>
using model_of = typename history_traits<History>::model;
template <class History>
concept is_history = !std::same_as<model_of<History>, not_a_history>;

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
