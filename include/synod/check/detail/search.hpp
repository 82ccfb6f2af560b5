// SPDX-License-Identifier: BSL-1.0
// The search for an order of one part of a history.
//
// Depth first. A configuration is what has been put into the order so far, and the state it leads
// to. Next may come every operation that was called before the earliest return among those that
// returned and are not in the order yet. A configuration that was met before, on another way, leads
// nowhere new. Three rules spare most of the ways:
//  - An operation that only looks, and sees what it was answered, comes next: whatever order
//    exists, it may stand first in it. (Not so a write that happens to change nothing here.)
//  - An open operation that would leave the state as it is, stays out: it may as well never happen.
//  - Of open operations that ask the same, the one called first comes first.
// Where a model tells which states its operations met and left, two more:
//  - A state that some answer still has to come from is not left if nothing leads back to it.
//  - Where no answer is left that cares for any state since an earlier configuration, nothing but
//    this way has to be tried from there: what was put into the order since may come first in any.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

#include "synod/base/detail/time.hpp"
#include "synod/check/detail/lookahead.hpp"
#include "synod/check/detail/visited.hpp"
#include "synod/check/history.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

enum class search_end : std::uint8_t { found, none, paused };

template <sequential_model Model>
class linearizability_search {
 public:
  /// `part`: places in the history.
  linearizability_search(std::span<operation<Model> const> history,
                         std::span<std::size_t const> part, Model const& initial,
                         std::uint64_t steps_before_lookahead)
      : history_(history), steps_alone_(part.size() * steps_before_lookahead), scratch_(initial) {
    // Those that returned come first, then the open ones; each by call.
    for (std::size_t const place : part) items_.push_back({place});
    std::sort(items_.begin(), items_.end(), [&](item const& a, item const& b) {
      if (is_open(a) != is_open(b)) return is_open(b);
      return called(a) != called(b) ? called(a) < called(b) : a.place < b.place;
    });
    while (returned_ < items_.size() && !is_open(items_[returned_])) ++returned_;
    rank_by_return();
    link();
    find_twins();
    state_ = states_.number_of(initial);
  }

  /// Goes on where it paused, until it has taken that many steps and holds that many bytes.
  search_end run(std::uint64_t steps, std::size_t bytes_held) {
    while (true) {
      if (arrived_) {
        if (rank_ == returned_) return search_end::found;
        if (steps_ > steps || bytes() > bytes_held) return keep(), search_end::paused;
        if (!looks_ahead_ && steps_ >= steps_alone_) look_ahead();
        if (refuted_ && steps_ > steps_for_evidence) return prolong(), search_end::none;
        find_choices();
      } else {
        if (way_.empty()) return prolong(), search_end::none;
        keep();
        take_back();
      }
      arrived_ = take_next();
    }
  }

  /// The order found, or the longest one.
  std::vector<std::size_t> order() const {
    std::vector<std::size_t> places;
    if (rank_ == returned_) {
      for (choice const& each : way_) places.push_back(items_[each.item].place);
    } else {
      for (std::uint32_t const each : longest_) places.push_back(items_[each].place);
    }
    return places;
  }

  /// What would have to come next after the longest order.
  std::vector<std::size_t> stuck() const {
    std::vector<bool> in_order(items_.size(), false);
    for (std::uint32_t const each : longest_) in_order[each] = true;
    instant earliest{std::numeric_limits<std::uint64_t>::max()};
    for (std::size_t i = 0; i < returned_; ++i) {
      if (!in_order[i]) earliest = std::min(earliest, returned(items_[i]));
    }
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < returned_; ++i) {
      if (!in_order[i] && called(items_[i]) <= earliest) places.push_back(items_[i].place);
    }
    return places;
  }

  std::uint64_t steps() const noexcept { return steps_; }
  std::uint64_t configurations() const noexcept { return forgotten_ + configurations_.size(); }
  std::size_t bytes() const noexcept { return states_.bytes() + configurations_.bytes(); }

 private:
  static constexpr std::uint32_t nobody = ~std::uint32_t{0};
  // Of the model, to find a longer order once there is certainly none of all.
  static constexpr std::uint64_t steps_for_evidence = 10'000;

  struct item {
    std::size_t place = 0;
    std::uint32_t rank = 0;         // of those that returned: by return
    std::uint32_t twin = nobody;    // of open ones: the one before that asks the same
    std::uint32_t before = nobody;  // those not in the order, as lists: the returned, the open
    std::uint32_t behind = nobody;
    bool in_order = false;
  };
  struct choice {
    std::uint32_t item;
    std::uint32_t state;  // before it
    std::uint32_t rank;   // before it
  };

  bool is_open(item const& it) const { return !history_[it.place].returned.has_value(); }
  instant called(item const& it) const { return history_[it.place].called; }
  instant returned(item const& it) const { return *history_[it.place].returned; }

  void rank_by_return() {
    for (std::uint32_t i = 0; i < returned_; ++i) by_return_.push_back(i);
    std::sort(by_return_.begin(), by_return_.end(), [&](std::uint32_t a, std::uint32_t b) {
      instant const one = returned(items_[a]);
      instant const other = returned(items_[b]);
      return one != other ? one < other : a < b;
    });
    for (std::uint32_t rank = 0; rank < returned_; ++rank) items_[by_return_[rank]].rank = rank;
  }

  void link() {
    auto const size = static_cast<std::uint32_t>(items_.size());
    for (std::uint32_t i = 0; i < size; ++i) {
      bool const starts = i == 0 || i == returned_;
      bool const ends = i + 1 == returned_ || i + 1 == size;
      items_[i].before = starts ? nobody : i - 1;
      items_[i].behind = ends ? nobody : i + 1;
    }
    first_returned_ = returned_ > 0 ? 0 : nobody;
    first_open_ = returned_ < size ? static_cast<std::uint32_t>(returned_) : nobody;
  }

  void find_twins() {
    if constexpr (std::equality_comparable<typename Model::input>) {
      for (std::size_t i = returned_; i < items_.size(); ++i) {
        for (std::size_t j = i; j-- > returned_ && items_[i].twin == nobody;) {
          if (history_[items_[i].place].input == history_[items_[j].place].input) {
            items_[i].twin = static_cast<std::uint32_t>(j);
          }
        }
      }
    }
  }

  // The part's operations that may come next, one after the other: those that returned, by call,
  // then the open ones. Whoever was called later than some operation's return must wait for it.
  bool may_come(std::uint32_t candidate) const {
    instant const earliest = returned(items_[by_return_[rank_]]);
    return called(items_[candidate]) <= earliest;
  }
  std::uint32_t first() const {
    return first_returned_ != nobody && may_come(first_returned_) ? first_returned_
                                                                  : first_of_open();
  }
  std::uint32_t first_of_open() const {
    return first_open_ != nobody && may_come(first_open_) ? first_open_ : nobody;
  }
  std::uint32_t after(std::uint32_t candidate) const {
    std::uint32_t const behind = items_[candidate].behind;
    if (behind != nobody && may_come(behind)) return behind;
    return candidate < returned_ ? first_of_open() : nobody;
  }

  // Whether it may come next, judged by its answer; the state then is in `scratch_`.
  bool fits(std::uint32_t candidate) {
    operation<Model> const& asked = history_[items_[candidate].place];
    ++steps_;
    scratch_ = states_[state_];
    return scratch_.step(asked.input, asked.output);
  }

  bool only_looks(std::uint32_t each) const {
    operation<Model> const& asked = history_[items_[each].place];
    if constexpr (requires { Model::only_looks(asked.input, asked.output); }) {
      return Model::only_looks(asked.input, asked.output);
    } else {
      return false;
    }
  }

  // What may come next here is put on `choices_`, the last one first. Nothing where this
  // configuration was met before.
  void find_choices() {
    settle();
    std::size_t const begin = choices_.size();
    if (!is_hopeless() && configurations_.insert(configuration())) {
      for (std::uint32_t each = first(); each != nobody; each = after(each)) {
        bool const open = each >= returned_;
        std::uint32_t const twin = items_[each].twin;
        if (twin != nobody && !items_[twin].in_order) {
          continue;
        }
        if (!fits(each)) continue;
        if (open && scratch_ == states_[state_]) continue;
        if (only_looks(each)) {
          choices_.resize(begin);
          choices_.push_back(each);
          break;
        }
        choices_.push_back(each);
      }
      std::reverse(choices_.begin() + static_cast<std::ptrdiff_t>(begin), choices_.end());
    }
    left_.push_back(static_cast<std::uint32_t>(choices_.size() - begin));
  }

  // Most parts are judged before it pays to know what their operations tell. Begins anew: the
  // choices made without that would all have to be tried.
  void look_ahead() {
    keep();
    while (!way_.empty()) take_back();
    forget();
    looks_ahead_ = true;
    for (item const& each : items_) ahead_of_.add(states_, history_[each.place]);
    refuted_ = ahead_of_.is_refuted(state_);
    next_witness_.assign(returned_ + 1, static_cast<std::uint32_t>(returned_));
    for (auto rank = static_cast<std::uint32_t>(returned_); rank-- > 0;) {
      bool const met = ahead_of_.met_by(by_return_[rank]) != nobody;
      next_witness_[rank] = met ? rank : next_witness_[rank + 1];
    }
  }

  void forget() {
    forgotten_ += configurations_.size();
    configurations_.clear();
    choices_.clear();
    left_.clear();
  }

  // Whether some answer cannot come true any more.
  bool is_hopeless() const {
    if (!looks_ahead_ || prolongs_) return false;
    if (!way_.empty() && way_.back().state != state_ && ahead_of_.deserted(way_.back().state)) {
      return true;
    }
    // Of those that must still meet a state, the one that returned first.
    std::uint32_t rank = next_witness_[rank_];
    while (rank < returned_ && items_[by_return_[rank]].in_order) rank = next_witness_[rank + 1];
    if (rank == returned_) return false;
    std::uint32_t const met = ahead_of_.met_by(by_return_[rank]);
    if (ahead_of_.may_become(states_, state_, met)) return false;
    instant const until = returned(items_[by_return_[rank]]);
    for (std::uint32_t const head : {first_returned_, first_open_}) {
      for (std::uint32_t each = head; each != nobody && called(items_[each]) <= until;
           each = items_[each].behind) {
        std::uint32_t const left = ahead_of_.left_by(each);
        if (left != nobody && ahead_of_.may_become(states_, left, met)) return false;
      }
    }
    return true;
  }

  // Drops the choices that are left since the last configuration of which this one is as good as
  // any other that follows.
  void settle() {
    if (!looks_ahead_) return;
    std::size_t const depth = way_.size();
    std::uint32_t since = nobody;
    if (depth > 0) {
      since = settled_[depth - 1];
      std::uint32_t const before = way_.back().state;
      if (before != state_ && !ahead_of_.forgettable(before)) since = nobody;
    }
    settled_.resize(depth);
    if (!prolongs_ && ahead_of_.all_told() && ahead_of_.forgettable(state_)) {
      if (since != nobody) {
        for (std::size_t i = since; i < depth; ++i) {
          choices_.resize(choices_.size() - left_[i]);
          left_[i] = 0;
        }
      }
      since = static_cast<std::uint32_t>(depth);
    }
    settled_.push_back(since);
  }

  // There is no order of all. The longest one found ends where looking ahead ended it; this goes on
  // from there until nothing fits any more.
  void prolong() {
    if (!looks_ahead_) return;
    while (!way_.empty()) take_back();
    for (std::uint32_t const each : longest_) {
      fits(each);
      put(each);
    }
    std::size_t const begin = way_.size();
    std::uint64_t const until = steps_ + steps_for_evidence;
    prolongs_ = true;
    forget();
    left_.assign(begin, 0);
    settled_.assign(begin, nobody);
    for (bool arrived = true; arrived || way_.size() > begin;) {
      if (arrived) {
        find_choices();
      } else {
        keep();
        if (steps_ > until) return;
        take_back();
      }
      arrived = take_next();
    }
    keep();
  }

  // Goes on with the next choice of the configuration reached; false where none is left.
  bool take_next() {
    if (left_.back() == 0) {
      left_.pop_back();
      return false;
    }
    --left_.back();
    std::uint32_t const chosen = choices_.back();
    choices_.pop_back();
    fits(chosen);
    put(chosen);
    return true;
  }

  // `scratch_` is the state that it leads to.
  void put(std::uint32_t chosen) {
    item& it = items_[chosen];
    way_.push_back({chosen, state_, rank_});
    state_ = states_.number_of(scratch_);
    it.in_order = true;
    if (looks_ahead_) ahead_of_.put(chosen);
    (it.before == nobody ? head(chosen) : items_[it.before].behind) = it.behind;
    if (it.behind != nobody) items_[it.behind].before = it.before;
    if (chosen >= returned_) {
      effective_.insert(std::lower_bound(effective_.begin(), effective_.end(), chosen), chosen);
      return;
    }
    ahead_.insert(std::lower_bound(ahead_.begin(), ahead_.end(), it.rank), it.rank);
    auto done = ahead_.begin();
    while (done != ahead_.end() && *done == rank_) ++done, ++rank_;
    ahead_.erase(ahead_.begin(), done);
  }

  void take_back() {
    choice const last = way_.back();
    item& it = items_[last.item];
    way_.pop_back();
    it.in_order = false;
    if (looks_ahead_) ahead_of_.take_back(last.item);
    (it.before == nobody ? head(last.item) : items_[it.before].behind) = last.item;
    if (it.behind != nobody) items_[it.behind].before = last.item;
    if (last.item >= returned_) {
      effective_.erase(std::lower_bound(effective_.begin(), effective_.end(), last.item));
    } else {
      std::size_t const made_way = rank_ - last.rank;
      for (std::size_t i = 0; i < made_way; ++i) {
        ahead_.insert(ahead_.begin() + static_cast<std::ptrdiff_t>(i),
                      last.rank + static_cast<std::uint32_t>(i));
      }
      rank_ = last.rank;
      ahead_.erase(std::lower_bound(ahead_.begin(), ahead_.end(), it.rank));
    }
    state_ = last.state;
  }

  std::uint32_t& head(std::uint32_t of) { return of < returned_ ? first_returned_ : first_open_; }

  // Exact: the state, how many returned ones are in the order without a gap, which ones beyond, and
  // which open ones.
  std::span<std::uint32_t const> configuration() {
    words_.clear();
    words_.push_back(state_);
    words_.push_back(rank_);
    words_.push_back(static_cast<std::uint32_t>(ahead_.size()));
    words_.insert(words_.end(), ahead_.begin(), ahead_.end());
    words_.insert(words_.end(), effective_.begin(), effective_.end());
    return words_;
  }

  // Called before the first choice is taken back: the longest ways end here.
  void keep() {
    std::size_t const returned = way_.size() - effective_.size();
    if (returned <= longest_returned_) return;
    longest_returned_ = returned;
    longest_.clear();
    for (choice const& each : way_) longest_.push_back(each.item);
  }

  std::span<operation<Model> const> history_;
  std::uint64_t steps_alone_;  // before it looks ahead
  std::vector<item> items_;
  std::size_t returned_ = 0;                 // how many of them returned
  std::vector<std::uint32_t> by_return_;     // rank -> item
  std::vector<std::uint32_t> next_witness_;  // rank -> the next that tells which state it met

  std::uint32_t first_returned_ = nobody;  // not in the order
  std::uint32_t first_open_ = nobody;
  std::uint32_t rank_ = 0;                // all ranks below are in the order
  std::vector<std::uint32_t> ahead_;      // the ranks above that are, ascending
  std::vector<std::uint32_t> effective_;  // the open ones that are, ascending
  std::uint32_t state_ = 0;
  std::vector<choice> way_;
  std::vector<std::uint32_t> choices_;  // not tried yet, of all configurations on the way
  std::vector<std::uint32_t> left_;     // how many of them, by configuration
  std::vector<std::uint32_t> settled_;  // since which depth on the way, by configuration
  bool arrived_ = true;                 // in a configuration whose choices were not looked for
  bool looks_ahead_ = false;
  bool refuted_ = false;
  bool prolongs_ = false;

  state_table<Model> states_;
  lookahead<Model> ahead_of_;
  configuration_set configurations_;
  std::uint64_t forgotten_ = 0;  // configurations
  Model scratch_;
  std::vector<std::uint32_t> words_;
  std::vector<std::uint32_t> longest_;
  std::size_t longest_returned_ = 0;
  std::uint64_t steps_ = 0;
};

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
