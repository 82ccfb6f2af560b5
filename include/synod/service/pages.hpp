// SPDX-License-Identifier: BSL-1.0
// A lazy view of a result that is fetched page by page.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <functional>
#include <iterator>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/page.hpp"
#include "synod/service/detail/channel.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <class Item>
struct fetched_page;
template <class Item>
using page_source = std::function<reply<std::shared_ptr<fetched_page<Item>>>()>;
template <class Item>
struct fetched_page {
  std::vector<Item> items;
  page_source<Item> next;  // empty on the last page
};

/// `fetch(query)` returns a `reply<page<Item, Cursor>>`.
template <class Item, class Query, class Fetch>
page_source<Item> follow_cursor(Query query, Fetch fetch) {
  return [query = std::move(query),
          fetch = std::move(fetch)]() -> reply<std::shared_ptr<fetched_page<Item>>> {
    auto response = fetch(query);
    if (!response) return response.status();
    auto found = *std::move(response);
    auto fetched = std::make_shared<fetched_page<Item>>();
    fetched->items = std::move(found.items);
    if (found.next) {
      Query following = query;
      following.cursor = *std::move(found.next);
      fetched->next = detail::follow_cursor<Item>(std::move(following), fetch);
    }
    return fetched;
  };
}

}  // namespace detail

/// An input view that holds one page at a time. Each `begin` starts again. `begin` and `++` block,
/// and throw `call_failed` if a page fails; `for_each` returns the status instead.
///
/// It is also a range-v3 view if range-v3 is included first, or with service/pages_range_v3.hpp.
template <class Item>
class paged_view : public std::ranges::view_base {
 public:
  class iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = Item;
    using difference_type = std::ptrdiff_t;
    using pointer = Item const*;
    using reference = Item const&;

    reference operator*() const noexcept { return page_->items[at_]; }
    pointer operator->() const noexcept { return &**this; }
    /// If this throws, the iterator is unchanged and may be incremented again.
    iterator& operator++() {
      if (at_ + 1 == page_->items.size()) return *this = first_of(page_->next);
      ++at_;
      return *this;
    }
    iterator operator++(int) {
      iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(iterator const&) const = default;

   private:
    friend paged_view;
    std::shared_ptr<detail::fetched_page<Item>> page_;
    std::size_t at_ = 0;
  };

  paged_view() = default;
  explicit paged_view(detail::page_source<Item> first) : first_(std::move(first)) {}

  iterator begin() const { return first_of(first_); }
  iterator end() const noexcept { return {}; }

  template <class Visit>
  reply<void> for_each(Visit visit) const {
    for (auto source = first_; source;) {
      auto const fetched = source();
      if (!fetched) return fetched.status();
      for (Item const& each : (*fetched)->items) visit(each);
      source = (*fetched)->next;
    }
    return call_status::done;
  }

 private:
  static iterator first_of(detail::page_source<Item> source) {
    for (iterator first; source; source = first.page_->next) {
      first.page_ = *source();
      if (!first.page_->items.empty()) return first;
    }
    return {};
  }

  detail::page_source<Item> first_;
};

namespace detail {

template <class Machine, class Query>
auto pages_on(channel<Machine> const& to, Query query, call_options const& options) {
  static_assert(
      requires(answer_of<Machine, Query> found) { query.cursor = *found.next; },
      "pages: the query needs a member `cursor`, and must return a synod::page");
  using item = typename decltype(answer_of<Machine, Query>::items)::value_type;
  return paged_view<item>{detail::follow_cursor<item>(
      std::move(query),
      [to, options](Query const& next) { return to.run(next, options, use_blocking{}); })};
}

}  // namespace detail

/// The items of a query that returns a `page`. The timeout applies to each page. The view must not
/// be used after the service or client is destroyed.
template <class Machine, class Query>
auto pages(replicated<Machine> const& machine, Query query, call_options const& options = {}) {
  return detail::pages_on<Machine>(machine, std::move(query), options);
}
/// @cond
template <detail::temporary_client Client, class Query>
paged_view<int> pages(Client&&, Query, call_options const& = {}) SYNOD_NAME_THE_CLIENT;
/// @endcond

}  // namespace synod::inline SYNOD_ABI

// Declaring `::ranges` unconditionally would break programs that alias it to std::ranges.
#if defined(RANGES_V3_RANGE_FWD_HPP)
#include "synod/service/pages_range_v3.hpp"
#endif

#include "synod/base/detail/restore_macros.inc"
