// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/auto_compaction.hpp"

#include <algorithm>
#include <deque>

namespace synod_etcd {
namespace {

constexpr int samples_per_period = 10;
constexpr std::chrono::minutes revision_check_interval{5};  // as in etcd

/// A failure needs no handling: the next round tries again.
void compact_if_leader(member& node, std::int64_t revision) {
  if (node.leader() != node.id() || revision <= 1 || revision <= node.store().compacted.revision)
    return;
  node.calls().submit(synod::coordination::store_calls::compact{revision},
                      [](synod::reply<synod::coordination::store_status> const&) {});
}

void keep_revisions(member& node, std::int64_t count) {
  node.after(revision_check_interval, [&node, count] {
    compact_if_leader(node, node.revision() - count);
    keep_revisions(node, count);
  });
}

/// Followers sample too, so that a new leader continues without a gap.
void keep_period(member& node, member::clock::duration period, std::deque<std::int64_t> samples) {
  samples.push_back(node.revision());
  if (std::ssize(samples) > samples_per_period) {
    compact_if_leader(node, samples.front());
    samples.pop_front();
  }
  node.after(period / samples_per_period,
             [&node, period, samples] { keep_period(node, period, samples); });
}

}  // namespace

void start_auto_compaction(member& node, retention keep) {
  if (keep.revisions > 0) keep_revisions(node, keep.revisions);
  if (keep.period.count() > 0)
    keep_period(node, std::max<member::clock::duration>(keep.period, std::chrono::seconds{1}), {});
}

}  // namespace synod_etcd
