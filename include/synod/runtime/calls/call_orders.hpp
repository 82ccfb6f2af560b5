// SPDX-License-Identifier: BSL-1.0
// Which calls stand behind each other, and whose turn it is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// For each order a list of calls, which are small numbers. Constant time, but for
/// `forget_empty`; allocates for an order that it does not know, and while the numbers grow.
class call_orders {
 public:
  static constexpr std::size_t none = ~std::size_t{0};

  struct order {
    std::size_t first = none;
    std::size_t last = none;
    std::uint32_t under_way = 0;
    bool is_queued = false;  ///< in `due` or `blocked`
    bool has_lost_session = false;
  };

  call_orders() = default;
  call_orders(call_orders&&) = default;  // not copied: orders are known by their addresses
  call_orders& operator=(call_orders&&) = default;

  template <int = 0>  // so that only its callers compile it
  void append(std::uint64_t id, std::size_t call) {
    order& in = orders_[id];
    if (links_.size() <= call) links_.resize(call + 1);
    links_[call] = {&in, in.last, none};
    (in.last == none ? in.first : links_[in.last].next) = call;
    in.last = call;
    offer(in);
  }
  void remove(std::size_t call) noexcept {
    link& gone = links_[call];
    (gone.previous == none ? gone.in->first : links_[gone.previous].next) = gone.next;
    (gone.next == none ? gone.in->last : links_[gone.next].previous) = gone.previous;
    gone = {};
  }
  /// Null: the call is in none.
  order* of(std::size_t call) const noexcept {
    return call < links_.size() ? links_[call].in : nullptr;
  }
  std::size_t previous(std::size_t call) const noexcept { return links_[call].previous; }
  std::size_t next(std::size_t call) const noexcept { return links_[call].next; }

  /// It is due, unless something of it is under way.
  void offer(order& in) {
    if (in.under_way != 0 || in.is_queued) return;
    in.is_queued = true;
    due.push_back(&in);
  }
  template <int = 0>  // so that only its callers compile it
  void forget_empty() {
    std::erase_if(orders_, [](auto const& each) {
      return each.second.first == none && !each.second.is_queued;
    });
  }

  array_queue<order*> due;      ///< may have something to send
  array_queue<order*> blocked;  ///< wait in turn for a session, or until all is settled

 private:
  struct link {
    order* in = nullptr;
    std::size_t previous = none;
    std::size_t next = none;
  };

  std::unordered_map<std::uint64_t, order> orders_;
  std::vector<link> links_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
