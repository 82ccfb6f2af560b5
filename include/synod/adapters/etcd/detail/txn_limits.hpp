// SPDX-License-Identifier: BSL-1.0
// Fits txns to what etcd accepts.
#pragma once

#include <cstddef>
#include <utility>
#include <variant>
#include <vector>

#include "synod/adapters/etcd/detail/messages.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// `done` if etcd's API can express the txn.
inline call_status check_txn(api::txn const& request, int depth = 1) {
  if (depth > max_txn_depth) return call_status::too_many_operations;
  for (auto const& each : request.compares) {
    if (each.target == api::compare_target::count) return call_status::not_supported;
  }
  for (auto const* branch : {&request.then, &request.otherwise}) {
    for (auto const& each : *branch) {
      auto const* const nested = std::get_if<api::txn>(&each);
      call_status const status =
          nested != nullptr ? check_txn(*nested, depth + 1) : call_status::done;
      if (status != call_status::done) return status;
    }
  }
  return call_status::done;
}

template <class T>
std::vector<std::vector<T>> in_groups(std::vector<T> all, std::size_t size) {
  std::vector<std::vector<T>> groups((all.size() + size - 1) / size);
  for (std::size_t i = 0; i < all.size(); ++i) groups[i / size].push_back(std::move(all[i]));
  return groups;
}

/// Rewrites a txn of compares and writes as a tree of three levels, since etcd limits the sum of
/// the widths along each path. A failed compare selects a read of a future revision, for which etcd
/// rejects the whole tree before it writes anything.
///
/// Those reads must stay nested: in old versions, only one member checks a read at the top level.
inline api::txn nest_commit(api::txn flat, std::size_t max_operations) {
  std::size_t const width = max_operations / 3;
  std::vector<api::operation> leaves;
  for (auto& group : in_groups(std::move(flat.compares), width)) {
    api::range const veto{.keys = {group.front().keys.key}, .revision = INT64_MAX};
    leaves.emplace_back(api::txn{.compares = std::move(group), .otherwise = {veto}});
  }
  for (auto& group : in_groups(std::move(flat.then), width))
    leaves.emplace_back(api::txn{.then = std::move(group)});
  api::txn tree;
  for (auto& group : in_groups(std::move(leaves), width))
    tree.then.emplace_back(api::txn{.then = std::move(group)});
  return tree;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
