// SPDX-License-Identifier: BSL-1.0
// Any bytes as a report, a plan or an edit of nodes: a valid report gives a valid plan, or an
// error.
#include <cstdlib>

#include "synod/runtime/node/node_edit.hpp"
#include "synod/runtime/plain/stored_plan.hpp"
#include "synod/runtime/plain/survivor_plan.hpp"
#include "synod/runtime/shard/recovery/collect_report.hpp"
#include "synod/runtime/shard/recovery/plan_recovery.hpp"

namespace {
void plan_plain_service(std::span<std::byte const> bytes) {
  using namespace synod::runtime;
  std::string_view const text{reinterpret_cast<char const*>(bytes.data()), bytes.size()};
  (void)parse_stored_plan(text);
  (void)probe_targets(text);
  (void)synod::runtime::from_recovery_file<survivor_plan>(bytes);
  auto const reports = synod::decode<std::vector<survivor_report>>(bytes);
  if (!reports || !std::ranges::all_of(*reports, [](auto const& one) { return is_valid(one); }))
    return;
  survivor_plan plan;
  if (!survivor_planner{}.run(*reports, {}, 1, plan) && !is_valid(plan)) std::abort();
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  using namespace synod::runtime::sharding;
  byte_view const bytes = std::as_bytes(std::span{data, size});
  std::vector<synod::runtime::node_edit> edits;
  (void)parse_node_edits({reinterpret_cast<char const*>(data), size}, edits);
  transaction_tracer{0}.add_entry(bytes);
  (void)from_recovery_file<recovery_plan>(bytes);
  plan_plain_service(bytes);

  auto const report = synod::decode<node_report>(bytes);
  if (!report || !from_recovery_file<node_report>(to_recovery_file(*report))) return 0;
  auto const map = decode_map(report->map);
  if (!map) return 0;
  recovery_terms terms;
  for (map_node const& each : map->nodes) terms.lost.insert(each.id);
  terms.lost.erase(report->node);
  recovery_plan plan;
  if (!plan_recovery({&*report, 1}, terms, plan) &&
      from_recovery_file<recovery_plan>(to_recovery_file(plan))->id() != plan.id())
    std::abort();
  return 0;
}
