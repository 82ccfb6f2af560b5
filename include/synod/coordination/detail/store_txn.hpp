// SPDX-License-Identifier: BSL-1.0
// Validates the store's operations, and then executes them without any way to fail.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/base/reply.hpp"
#include "synod/coordination/detail/store_range.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// Calls `visit` for each `Leaf` in either branch, at any depth.
template <class Leaf, class Visit>
void for_each_leaf(api::operation const& one, Visit const& visit) {
  if (auto const* leaf = std::get_if<Leaf>(&one)) visit(*leaf);
  if (auto const* nested = std::get_if<api::txn>(&one)) {
    for (auto const& each : nested->then) for_each_leaf<Leaf>(each, visit);
    for (auto const& each : nested->otherwise) for_each_leaf<Leaf>(each, visit);
  }
}
template <class Leaf>
bool has_leaf(api::txn const& request) {
  bool found = false;
  for (auto const* branch : {&request.then, &request.otherwise}) {
    for (auto const& each : *branch) for_each_leaf<Leaf>(each, [&](Leaf const&) { found = true; });
  }
  return found;
}

/// Whether one operation may put a key that another puts or deletes. As in etcd, an unbounded range
/// may be deleted regardless, and a nested txn may delete what an earlier nested txn puts.
SYNOD_LAZY inline bool writes_overlap(std::vector<api::operation> const& branch) {
  if (branch.size() < 2) return false;
  // Collects the direct puts, and then those of the nested txns from last to first.
  std::map<std::string_view, api::operation const*> owners;
  bool overlaps = false;
  auto const add_puts = [&](api::operation const& owner) {
    for_each_leaf<api::put>(owner, [&](api::put const& put) {
      overlaps |= owners.emplace(put.key, &owner).first->second != &owner;
    });
  };
  auto const check = [&](api::erase const& erase) {
    auto const put = owners.lower_bound(erase.keys.key);
    overlaps |=
        put != owners.end() && !erase.keys.is_unbounded() && erase.keys.contains(put->first);
  };
  for (auto const& each : branch) {
    if (std::holds_alternative<api::put>(each)) add_puts(each);
  }
  for (auto each = branch.rbegin(); each != branch.rend(); ++each) {
    if (!std::holds_alternative<api::txn>(*each)) continue;
    for_each_leaf<api::erase>(*each, check);
    add_puts(*each);
  }
  for (auto const& each : branch) {
    if (auto const* erase = std::get_if<api::erase>(&each)) check(*erase);
  }
  return overlaps;
}

SYNOD_LAZY inline bool satisfies(api::relation wanted, std::strong_ordering order) noexcept {
  switch (wanted) {
    case api::relation::equal: return std::is_eq(order);
    case api::relation::greater: return std::is_gt(order);
    case api::relation::less: return std::is_lt(order);
    default: return std::is_neq(order);
  }
}
SYNOD_LAZY inline std::strong_ordering compare_with(record const& one,
                                                    api::compare const& test) noexcept {
  switch (test.target) {
    case api::compare_target::version: return one.version <=> test.number;
    case api::compare_target::create_revision: return one.create_revision <=> test.number;
    case api::compare_target::mod_revision: return one.mod_revision <=> test.number;
    case api::compare_target::lease:
      return static_cast<std::int64_t>(one.lease.value) <=> test.number;
    default: return one.value.view() <=> std::string_view{test.value};
  }
}

struct txn_limits {
  std::uint64_t value_bytes, operations, depth, keys;
};

/// Finds the first reason to reject a request, and the branch that each txn in it takes.
class txn_plan {
 public:
  template <class Request>
  txn_plan(versions const& data, std::int64_t compacted, txn_limits limits, context const& in,
           Request const& request)
      : data_(data), compacted_(compacted), limits_(limits), in_(in) {
    check_form(request);
    require(!has_duplicates_, call_status::duplicate_key);
    if (is_valid()) check_state(request);
  }

  bool is_valid() const noexcept { return status_ == call_status::done; }
  call_status status() const noexcept { return status_; }
  /// Whether the compares of the next txn hold, in order of execution.
  bool next_branch() noexcept { return branches_[taken_++]; }

 private:
  static constexpr std::uint64_t max_full_branches = 8;  // bounds a whole tree, and so its response
  static constexpr std::size_t counted_per_step = 64;    // counting visits pages, not keys

  SYNOD_LAZY bool require(bool condition, call_status otherwise) noexcept {
    if (is_valid() && !condition) status_ = otherwise;
    return is_valid();
  }
  SYNOD_LAZY bool touch(std::uint64_t keys) noexcept {
    return require((touched_ += keys) <= limits_.keys, call_status::too_many_keys);
  }

  // Checks of both branches, which do not depend on the data.
  void check_form(auto const& request) {
    require(!request.keys.key.empty(), call_status::invalid_argument);
  }
  SYNOD_LAZY void check_form(api::put const& request) {
    require(!request.key.empty(), call_status::invalid_argument);
    require(!request.ignore_value || request.value.empty(), call_status::invalid_argument);
    require(!request.ignore_lease || request.lease.value_or(lease_id{}) == lease_id{},
            call_status::invalid_argument);
    require(request.key.size() + request.value.size() <= limits_.value_bytes,
            call_status::value_too_large);
  }
  SYNOD_LAZY void check_form(api::txn const& request) {
    std::size_t const width =
        std::max({request.compares.size(), request.then.size(), request.otherwise.size()});
    total_ += request.compares.size() + request.then.size() + request.otherwise.size();
    if (!require(width <= limits_.operations && limits_.depth != 0 &&
                     total_ / max_full_branches <= max_operations_,
                 call_status::too_many_operations))
      return;
    txn_limits const outer = limits_;
    limits_.operations -= width;  // as in etcd, nested txns get what their parents leave
    --limits_.depth;
    for (auto const& each : request.compares) check_form(each);
    for (auto const* branch : {&request.then, &request.otherwise}) {
      for (auto const& each : *branch)
        std::visit([this](auto const& one) { this->check_form(one); }, each);
    }
    limits_ = outer;
    if (is_valid())
      has_duplicates_ |= writes_overlap(request.then) || writes_overlap(request.otherwise);
  }

  // Checks of the operations that will run.
  SYNOD_LAZY void check_state(api::range const& request) {
    require(request.revision <= data_.revision(), call_status::future_revision);
    // As in etcd, a negative revision skips this check only outside a txn.
    require(request.revision == 0 || (request.revision < 0 && branches_.empty()) ||
                request.revision >= compacted_,
            call_status::compacted);
    if (branches_.empty() || request.keys.end.empty()) return;  // not in a txn, or a single key
    std::size_t const keys = count_in(data_.live, request.keys);
    if (request.revision > 0) {
      touch(keys + count_in(data_.undo, request.keys));
    } else {
      touch(has_filters(request) || request.sort_by != api::sort_target::key
                ? keys
                : keys / counted_per_step);
    }
  }
  SYNOD_LAZY void check_state(api::erase const& request) {
    touch(count_in(data_.live, request.keys));
    if (request.keys.is_unbounded() && !is_erased(request.keys.key)) erased_ = &request.keys;
  }
  SYNOD_LAZY bool is_erased(std::string_view key) const noexcept {
    return erased_ != nullptr && erased_->contains(key);
  }
  SYNOD_LAZY void check_state(api::put const& request) {
    lease_id const lease = request.lease.value_or(lease_id{});
    if (lease != lease_id{}) check_attachment(request.key, lease);
    if (request.ignore_value || request.ignore_lease)
      require(data_.find(request.key) != nullptr && !is_erased(request.key),
              call_status::not_found);
  }
  SYNOD_LAZY void check_state(api::txn const& request) {
    bool const succeeds = std::all_of(request.compares.begin(), request.compares.end(),
                                      [this](api::compare const& each) { return holds(each); });
    branches_.push_back(succeeds);
    for (auto const& each : succeeds ? request.then : request.otherwise) {
      if (is_valid()) std::visit([this](auto const& one) { this->check_state(one); }, each);
    }
  }
  // The end of a lease deletes its keys in one command, which cannot be rejected.
  SYNOD_LAZY void check_attachment(std::string_view key, lease_id lease) {
    require(in_.has_lease(lease), call_status::lease_expired);
    if (record const* old = data_.find(key); old != nullptr && old->lease == lease) return;
    auto const held = data_.lease_sizes.find(lease);
    require(
        ++attached_[lease] + (held != data_.lease_sizes.end() ? held->second : 0) <= limits_.keys,
        call_status::too_many_keys);
  }
  SYNOD_LAZY bool holds(api::compare const& test) {
    auto const [first, last] = slice(data_.live, test.keys);
    std::size_t const keys = data_.live.distance(first, last);
    if (test.target == api::compare_target::count)
      return touch(keys / counted_per_step) &&
             satisfies(test.is, static_cast<std::int64_t>(keys) <=> test.number);
    if (keys == 0) {
      return test.target != api::compare_target::value &&
             satisfies(test.is, compare_with({}, test));
    }
    return touch(keys) && std::all_of(first, last, [&](auto const& each) {
             return satisfies(test.is, compare_with(each.second, test));
           });
  }

  versions const& data_;
  std::int64_t compacted_;
  txn_limits limits_;
  context in_;
  std::uint64_t max_operations_ = limits_.operations;
  call_status status_ = call_status::done;
  bool has_duplicates_ = false;
  key_range const* erased_ = nullptr;  // the widest unbounded deletion so far
  std::uint64_t total_ = 0;
  std::uint64_t touched_ = 0;
  std::map<lease_id, std::uint64_t> attached_;
  std::vector<bool> branches_;
  std::size_t taken_ = 0;
};

/// `Versions` is const for requests without writes.
template <class Versions>
struct txn_executor {
  Versions& data;
  txn_plan& plan;
  page_budget budget;

  store_result operator()(api::range const& request) { return first_page(data, request, budget); }
  store_result operator()(api::put const& request) {
    store_result done = request.prev_kv ? previous({request.key}) : store_result{};
    if constexpr (!std::is_const_v<Versions>) data.put(request);
    done.revision = data.revision();
    return done;
  }
  store_result operator()(api::erase const& request) {
    store_result done = request.prev_kv ? previous(request.keys) : store_result{};
    if constexpr (!std::is_const_v<Versions>) done.count = data.erase(request.keys);
    done.revision = data.revision();
    return done;
  }
  store_result operator()(api::txn const& request) {
    store_result done{.succeeded = plan.next_branch()};
    auto const& branch = done.succeeded ? request.then : request.otherwise;
    done.results.reserve(branch.size());
    for (auto const& each : branch) done.results.push_back(std::visit(*this, each));
    done.revision = data.revision();
    return done;
  }

 private:
  store_result previous(key_range const& keys) {
    api::range const all{keys};
    return range_reader{data, all, data.next, budget}.read();
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
