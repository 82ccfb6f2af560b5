// SPDX-License-Identifier: BSL-1.0
// An ordered map that is cheap to copy, for typed machines that offer a frozen view.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <cstddef>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Entries live in sorted pages of at most 128. Copies share pages, and a write copies the page it
/// touches if that is shared. Different copies may be used by different threads. The encoding is
/// that of `std::map`, so either can replace the other in a deployed machine.
///
/// Lookups are O(log n). Copying the map, and adding or removing a page, are linear in the number
/// of pages. Iterators are read-only: change values with `[]`. Every non-const call invalidates
/// iterators and references, and a reference from `[]` must not be used after the map is copied.
template <class Key, class Value, class Compare = std::less<Key>>
class cow_map {
 public:
  using key_type = Key;
  using mapped_type = Value;
  using value_type = std::pair<Key, Value>;

 private:
  // Unlike that of shared_ptr, this `use_count` synchronizes with another thread's release.
  struct page : boost::intrusive_ref_counter<page> {
    std::vector<value_type> entries;  // never empty
  };
  using page_ptr = boost::intrusive_ptr<page>;

 public:
  class const_iterator {
   public:
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = std::pair<Key, Value>;
    using difference_type = std::ptrdiff_t;
    using pointer = value_type const*;
    using reference = value_type const&;

    const_iterator() = default;
    reference operator*() const noexcept { return (*page_)->entries[at_]; }
    pointer operator->() const noexcept { return &**this; }
    const_iterator& operator++() noexcept {
      if (++at_ == (*page_)->entries.size()) *this = {page_ + 1, 0};
      return *this;
    }
    const_iterator& operator--() noexcept {
      if (at_ == 0) at_ = (*--page_)->entries.size();
      --at_;
      return *this;
    }
    const_iterator operator++(int) noexcept { return std::exchange(*this, std::next(*this)); }
    const_iterator operator--(int) noexcept { return std::exchange(*this, std::prev(*this)); }
    bool operator==(const_iterator const&) const = default;

   private:
    friend cow_map;
    const_iterator(page_ptr const* in, std::size_t at) noexcept : page_(in), at_(at) {}

    page_ptr const* page_ = nullptr;
    std::size_t at_ = 0;
  };
  using iterator = const_iterator;

  cow_map() = default;
  cow_map(cow_map const&) = default;
  cow_map(cow_map&& other) noexcept
      : pages_(std::move(other.pages_)), size_(std::exchange(other.size_, 0)) {}
  cow_map& operator=(cow_map other) noexcept {
    pages_.swap(other.pages_);
    size_ = other.size_;
    return *this;
  }
  ~cow_map() = default;

  std::size_t size() const noexcept { return size_; }
  bool empty() const noexcept { return size_ == 0; }
  iterator begin() const noexcept { return {pages_.data(), 0}; }
  iterator end() const noexcept { return {pages_.data() + pages_.size(), 0}; }
  Compare key_comp() const { return {}; }

  iterator lower_bound(Key const& key) const {
    return partition_point([&](Key const& each) { return Compare{}(each, key); });
  }
  /// The first entry whose key fails `precedes`: a search that need not construct a `Key`.
  template <class Predicate>
  iterator partition_point(Predicate const& precedes) const {
    auto const is_before = [&](value_type const& entry) { return precedes(entry.first); };
    if (empty() || is_before(pages_.back()->entries.back())) return end();
    auto const in = std::partition_point(pages_.begin(), pages_.end(), [&](page_ptr const& each) {
      return is_before(each->entries.back());
    });
    auto const& entries = (*in)->entries;
    auto const at = std::partition_point(entries.begin(), entries.end(), is_before);
    return {&*in, static_cast<std::size_t>(at - entries.begin())};
  }
  iterator upper_bound(Key const& key) const {
    iterator const at = lower_bound(key);
    return holds(at, key) ? std::next(at) : at;
  }
  iterator find(Key const& key) const {
    iterator const at = lower_bound(key);
    return holds(at, key) ? at : end();
  }
  bool contains(Key const& key) const { return find(key) != end(); }
  /// Linear in the number of pages between the two.
  std::size_t distance(iterator first, iterator last) const noexcept {
    std::size_t sum = last.at_;
    for (std::size_t in = page_of(first); in < page_of(last); ++in) sum += count_in(in);
    return sum - first.at_;
  }

  Value& value_at(iterator at) { return writable(page_of(at))[at.at_].second; }
  Value& operator[](Key const& key) {
    iterator at = lower_bound(key);
    if (!holds(at, key)) at = insert_before(at, {key, Value{}});
    return value_at(at);
  }
  /// Does nothing if the key is present.
  std::pair<iterator, bool> insert(value_type entry) {
    iterator const at = lower_bound(entry.first);
    if (holds(at, entry.first)) return {at, false};
    return {insert_before(at, std::move(entry)), true};
  }
  /// Needs no search if the entry belongs just before `hint`.
  iterator insert(iterator hint, value_type entry) {
    bool const fits = (hint == end() || Compare{}(entry.first, hint->first)) &&
                      (hint == begin() || Compare{}(std::prev(hint)->first, entry.first));
    return fits ? insert_before(hint, std::move(entry)) : insert(std::move(entry)).first;
  }

  /// Adds the entries whose keys are missing, in one pass over all pages: for many entries.
  void merge(cow_map other) {
    cow_map old = std::exchange(*this, {});
    std::size_t from = 0, at = 0;  // the next entry of `other`
    auto const has_next_up_to = [&](Key const* bound) {
      return from < other.pages_.size() &&
             (bound == nullptr || !Compare{}(*bound, other.pages_[from]->entries[at].first));
    };
    auto const take_up_to = [&](Key const* bound) {
      while (has_next_up_to(bound)) {
        auto& entries = other.writable(from);
        if (bound == nullptr || Compare{}(entries[at].first, *bound))
          insert_before(end(), std::move(entries[at]));
        if (++at != entries.size()) continue;
        other.pages_[from++].reset();
        at = 0;
      }
    };
    for (std::size_t in = 0; in < old.pages_.size(); old.pages_[in++].reset()) {
      if (!has_next_up_to(&old.pages_[in]->entries.back().first)) {
        pages_.push_back(old.pages_[in]);
        size_ += old.count_in(in);
        continue;
      }
      for (value_type& each : old.writable(in)) {
        take_up_to(&each.first);
        insert_before(end(), std::move(each));
      }
    }
    take_up_to(nullptr);
  }

  /// Returns the entry after the erased one.
  iterator erase(iterator which) {
    std::size_t in = page_of(which);
    std::size_t at = which.at_;
    auto& entries = writable(in);
    entries.erase(nth(entries, at));
    --size_;
    if (entries.empty()) {
      pages_.erase(nth(pages_, in));
      return {pages_.data() + in, 0};
    }
    if (in != 0 && is_sparse(in - 1)) {
      at += count_in(--in);
      merge_next_into(in);
    }
    if (is_sparse(in)) merge_next_into(in);
    return at < count_in(in) ? iterator{&pages_[in], at} : iterator{pages_.data() + in + 1, 0};
  }
  /// Removes whole pages at once.
  iterator erase(iterator first, iterator last) {
    std::size_t const in = page_of(first);
    std::size_t left = distance(first, last);
    if (page_of(last) > in + 1) {
      std::size_t const whole = distance({first.page_ + 1, 0}, {last.page_, 0});
      pages_.erase(nth(pages_, in + 1), nth(pages_, page_of(last)));
      size_ -= whole;
      left -= whole;
    }
    for (; left != 0; --left) first = erase(first);
    return first;
  }
  std::size_t erase(Key const& key) {
    iterator const at = find(key);
    if (at == end()) return 0;
    erase(at);
    return 1;
  }
  void clear() noexcept { *this = {}; }

  friend bool operator==(cow_map const& a, cow_map const& b) {
    return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin());
  }

 private:
  static constexpr std::size_t page_entries = 128;

  static auto nth(auto& all, std::size_t n) noexcept {
    return all.begin() + static_cast<std::ptrdiff_t>(n);
  }
  bool holds(iterator bound, Key const& key) const {
    return bound != end() && !Compare{}(key, bound->first);
  }
  std::size_t page_of(iterator at) const noexcept {
    return static_cast<std::size_t>(at.page_ - pages_.data());
  }
  std::size_t count_in(std::size_t in) const noexcept { return pages_[in]->entries.size(); }
  std::vector<value_type>& writable(std::size_t in) {
    if (pages_[in]->use_count() != 1) pages_[in].reset(new page(*pages_[in]));
    return pages_[in]->entries;
  }

  iterator insert_before(iterator bound, value_type entry) {
    std::size_t in = page_of(bound);
    std::size_t at = bound.at_;
    if (at == 0 && in != 0 && count_in(in - 1) < page_entries) at = count_in(--in);
    if (in == pages_.size()) {
      page_ptr last{new page};
      if (in != 0) last->entries.reserve(page_entries);  // the keys appear to be ascending
      last->entries.push_back(std::move(entry));
      pages_.push_back(std::move(last));
    } else {
      if (count_in(in) == page_entries) split(in);
      if (at > count_in(in)) at -= count_in(in++);
      auto& entries = writable(in);
      if (entries.size() == entries.capacity() && entries.size() >= page_entries / 2)
        entries.reserve(entries.size() + page_entries / 8);  // doubling would waste a third
      entries.insert(nth(entries, at), std::move(entry));
    }
    ++size_;
    return {&pages_[in], at};
  }
  void split(std::size_t in) {
    auto& lower = writable(in);
    page_ptr const upper{new page};
    upper->entries.reserve(page_entries / 2);
    pages_.insert(nth(pages_, in + 1), upper);
    auto const middle = nth(lower, page_entries / 2);
    std::move(middle, lower.end(), std::back_inserter(upper->entries));
    lower.erase(middle, lower.end());
    lower.shrink_to_fit();
  }
  /// Whether this page and the next together fill at most half a page.
  bool is_sparse(std::size_t in) const noexcept {
    return in + 1 < pages_.size() && count_in(in) + count_in(in + 1) <= page_entries / 2;
  }
  void merge_next_into(std::size_t in) {
    auto& lower = writable(in);
    auto& upper = writable(in + 1);
    lower.insert(lower.end(), std::make_move_iterator(upper.begin()),
                 std::make_move_iterator(upper.end()));
    pages_.erase(nth(pages_, in + 1));
  }

  std::vector<page_ptr> pages_;
  std::size_t size_ = 0;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
