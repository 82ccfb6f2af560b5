// SPDX-License-Identifier: BSL-1.0
// An interval tree: finds the ranges of strings that contain a key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// [first, end)
struct wake_range {
  std::string first;
  std::string end;
};

/// A treap ordered by `first`, whose nodes know the highest `end` in their subtree. Insertion,
/// removal and each match take expected logarithmic time, however the ranges overlap.
template <class Value>
class range_index {
 public:
  using handle = std::size_t;

  bool empty() const noexcept { return root_ == none; }

  handle insert(wake_range range, Value value) {
    if (free_.empty()) {
      free_.push_back(nodes_.size());
      nodes_.emplace_back();
    }
    handle const added = free_.back();
    free_.pop_back();
    nodes_[added] = {std::move(range), value, priorities_(), none, none, added};
    auto const [before, after] = split(root_, added);
    root_ = join(join(before, added), after);
    return added;
  }
  void erase(handle gone) {
    root_ = without(root_, gone);
    std::string{}.swap(nodes_[gone].range.first);
    std::string{}.swap(nodes_[gone].range.end);
    free_.push_back(gone);
  }
  /// Appends the values of the ranges that contain `key`.
  void find(std::string const& key, std::vector<Value>& found) const { find(root_, key, found); }

 private:
  static constexpr handle none = ~handle{0};
  struct node {
    wake_range range;
    Value value{};
    std::uint64_t priority = 0;
    handle left = none;
    handle right = none;
    handle highest = none;  // the node of this subtree that ends last
  };

  std::string const& end_of(handle tree) const { return nodes_[nodes_[tree].highest].range.end; }
  bool precedes(handle a, handle b) const {
    int const order = nodes_[a].range.first.compare(nodes_[b].range.first);
    return order != 0 ? order < 0 : a < b;
  }
  void find(handle tree, std::string const& key, std::vector<Value>& found) const {
    for (; tree != none && key < end_of(tree); tree = nodes_[tree].right) {
      node const& at = nodes_[tree];
      find(at.left, key, found);
      if (key < at.range.first) return;
      if (key < at.range.end) found.push_back(at.value);
    }
  }
  handle link(handle left, handle parent, handle right) {
    node& at = nodes_[parent];
    at.left = left;
    at.right = right;
    at.highest = parent;
    for (handle const child : {left, right}) {
      if (child != none && end_of(parent) < end_of(child)) at.highest = nodes_[child].highest;
    }
    return parent;
  }
  std::pair<handle, handle> split(handle tree, handle pivot) {
    if (tree == none) return {none, none};
    node const& at = nodes_[tree];
    bool const is_before = precedes(tree, pivot);
    auto const [before, after] = split(is_before ? at.right : at.left, pivot);
    if (is_before) return {link(at.left, tree, before), after};
    return {before, link(after, tree, at.right)};
  }
  handle join(handle before, handle after) {
    if (before == none || after == none) return before == none ? after : before;
    node const& a = nodes_[before];
    node const& b = nodes_[after];
    if (a.priority > b.priority) return link(a.left, before, join(a.right, after));
    return link(join(before, b.left), after, b.right);
  }
  handle without(handle tree, handle gone) {
    node const& at = nodes_[tree];
    if (tree == gone) return join(at.left, at.right);
    if (precedes(gone, tree)) return link(without(at.left, gone), tree, at.right);
    return link(at.left, tree, without(at.right, gone));
  }

  std::vector<node> nodes_;
  std::vector<handle> free_;
  handle root_ = none;
  splitmix64 priorities_{1};
};

}  // namespace synod::inline SYNOD_ABI::detail
