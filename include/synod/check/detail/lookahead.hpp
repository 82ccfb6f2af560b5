// SPDX-License-Identifier: BSL-1.0
// What the operations that are not in the order yet ask of the state: it ends ways of the search
// long before somebody's answer cannot come true any more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/check/detail/visited.hpp"
#include "synod/check/history.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Of one part. Operations and states are numbers; those of a model that tells no transitions are
/// all alike, and nothing is known.
template <sequential_model Model>
class lookahead {
 public:
  static constexpr std::uint32_t unknown = ~std::uint32_t{0};

  /// The next operation of the part.
  void add(state_table<Model>& states, operation<Model> const& each) {
    known one;
    bool const looks = only_looks(each);
    if constexpr (telling_transitions<Model>) {
      auto const told = Model::transition_of(each.input, each.output);
      if (told.before) one.before = states.number_of(*told.before);
      if (told.after && !looks) one.after = states.number_of(*told.after);
      one.blind = told.blind;
    }
    one.must = one.before != unknown && each.output.has_value();
    one.free = !looks && one.after == unknown;
    // Without an answer a look fits everywhere, and what is open and has no effect may stay out.
    one.open_minded = one.blind || (looks && !each.output) ||
                      (one.before != unknown && (each.output || !each.returned));
    all_.push_back(one);
    wanted_.resize(states.size());
    count(one, 1);
  }

  void put(std::uint32_t each) { count(all_[each], ~std::uint32_t{0}); }
  void take_back(std::uint32_t each) { count(all_[each], 1); }

  /// The state that the operation must have met, where its answer tells it.
  std::uint32_t met_by(std::uint32_t each) const {
    return all_[each].must ? all_[each].before : unknown;
  }
  std::uint32_t left_by(std::uint32_t each) const { return all_[each].after; }

  /// Whether an operation must still meet this state, which was left, and none leads back to it.
  bool deserted(std::uint32_t state) const {
    return state < wanted_.size() && wanted_[state].musts > 0 && wanted_[state].makers == 0 &&
           free_ == 0;
  }
  /// Whether an operation met a state that was never there.
  bool is_refuted(std::uint32_t initial) const {
    for (std::uint32_t state = 0; state < wanted_.size(); ++state) {
      if (state != initial && deserted(state)) return true;
    }
    return false;
  }
  /// Whether the operations whose states are not known may turn one state into the other.
  bool may_become(state_table<Model> const& states, std::uint32_t from, std::uint32_t to) const {
    if (from == to) return true;
    if constexpr (requires(Model const& state) { state.may_become(state); }) {
      return free_ > 0 && states[from].may_become(states[to]);
    } else {
      return free_ > 0;
    }
  }
  /// Whether no operation that is left cares whether this state was ever there.
  bool forgettable(std::uint32_t state) const {
    return state >= wanted_.size() || wanted_[state].wishes == 0;
  }
  /// Whether all operations that are left say which state they care for.
  bool all_told() const { return others_ == 0; }

 private:
  struct known {
    std::uint32_t before = unknown;
    std::uint32_t after = unknown;
    bool must = false;   // it was answered so that it met `before`
    bool blind = false;  // it leads to `after` from everywhere
    bool free = false;   // it may lead anywhere
    bool open_minded = false;
  };
  struct demand {
    std::uint32_t musts = 0;
    std::uint32_t wishes = 0;
    std::uint32_t makers = 0;
  };

  static bool only_looks(operation<Model> const& each) {
    if constexpr (requires { Model::only_looks(each.input, each.output); }) {
      return Model::only_looks(each.input, each.output);
    } else {
      return false;
    }
  }

  void count(known const& one, std::uint32_t by) {
    if (one.before != unknown) {
      wanted_[one.before].wishes += by;
      if (one.must) wanted_[one.before].musts += by;
    }
    if (one.after != unknown) wanted_[one.after].makers += by;
    if (one.free) free_ += by;
    if (!one.open_minded) others_ += by;
  }

  std::vector<known> all_;
  std::vector<demand> wanted_;  // by state
  std::uint32_t free_ = 0;
  std::uint32_t others_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
