// SPDX-License-Identifier: BSL-1.0
// Visits every state that a model can reach.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <queue>
#include <utility>
#include <vector>

namespace synod::test::explore {

/// A `Model` has the types `state` and `action`, and these functions:
/// - `initial()`;
/// - `for_each_step(state, emit)`, which calls `emit(action, next)` for each enabled action;
/// - `violation(state)`: null, or the property that does not hold;
/// - `covers(a, b)`: whatever violation `b` can reach, `a` can too. Equality always qualifies;
/// - `hash(state)`: equal for two states if one covers the other;
/// - `rank(state)`: lower ones are expanded first. With equal ranks the search is breadth-first.
template <class Model>
class search {
 public:
  using state = typename Model::state;
  using action = typename Model::action;

  struct outcome {
    std::uint64_t distinct = 0;
    std::uint64_t generated = 0;  ///< the initial state, and one for each enabled action
    std::uint64_t depth = 0;      ///< levels; the initial state is level 1
    char const* violation = nullptr;
    std::vector<action> schedule;  ///< leads to the violation
  };

  explicit search(Model& model) : model_(model) {}

  outcome run() {
    add(model_.initial(), {}, none);
    while (!queue_.empty() && result_.violation == nullptr) {
      std::uint32_t const at = queue_.top().second;
      queue_.pop();
      if (records_[at].is_covered) continue;
      model_.for_each_step(records_[at].reached,
                           [&](action const& by, state const& next) { add(next, by, at); });
    }
    return result_;
  }

  void for_each_state(auto&& visit) const {
    for (record const& each : records_) visit(each.reached);
  }

 private:
  static constexpr std::uint32_t none = std::numeric_limits<std::uint32_t>::max();

  struct record {
    state reached;
    action by;
    std::uint32_t parent = none;
    std::uint32_t next_in_bucket = none;
    std::uint32_t level = 1;
    bool is_covered = false;  ///< by a later state; it is then in no bucket
  };

  std::uint32_t& bucket_of(state const& reached) {
    return buckets_[static_cast<std::size_t>(model_.hash(reached) % buckets_.size())];
  }

  void add(state const& next, action const& by, std::uint32_t parent) {
    if (result_.violation != nullptr) return;
    ++result_.generated;
    result_.violation = model_.violation(next);
    if (result_.violation != nullptr) return write_schedule(by, parent);
    std::uint32_t& bucket = bucket_of(next);
    for (std::uint32_t* link = &bucket; *link != none;) {
      record& known = records_[*link];
      if (model_.covers(known.reached, next)) return;
      known.is_covered = model_.covers(next, known.reached);
      if (known.is_covered) {
        *link = known.next_in_bucket;
      } else {
        link = &known.next_in_bucket;
      }
    }
    auto const index = static_cast<std::uint32_t>(records_.size());
    std::uint32_t const level = parent == none ? 1 : records_[parent].level + 1;
    records_.push_back({next, by, parent, std::exchange(bucket, index), level});
    queue_.emplace(model_.rank(next), index);
    result_.depth = std::max<std::uint64_t>(result_.depth, level);
    if (++result_.distinct > buckets_.size()) grow();
  }

  void grow() {
    buckets_.assign(4 * buckets_.size(), none);
    for (std::uint32_t at = 0; at < records_.size(); ++at) {
      record& each = records_[at];
      if (!each.is_covered) each.next_in_bucket = std::exchange(bucket_of(each.reached), at);
    }
  }

  void write_schedule(action by, std::uint32_t parent) {
    for (; parent != none; parent = records_[parent].parent)
      result_.schedule.push_back(std::exchange(by, records_[parent].by));
    std::ranges::reverse(result_.schedule);
  }

  Model& model_;
  std::deque<record> records_;  // in the order of discovery; references stay valid
  using ranked = std::pair<std::uint64_t, std::uint32_t>;
  std::priority_queue<ranked, std::vector<ranked>, std::greater<>> queue_;
  std::vector<std::uint32_t> buckets_ = std::vector<std::uint32_t>(1024, none);
  outcome result_;
};

}  // namespace synod::test::explore
