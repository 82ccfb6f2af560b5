// SPDX-License-Identifier: BSL-1.0
// The node of synod-server-quorums: Raft under the rule that the cluster's name (--cluster) says.
// Under each, nodes 1 and 2 of five commit, and the other three elect nobody.
#include "apps/server/make_service.hpp"
#include "synod/quorum/by_expression.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/quorum/flexible.hpp"

namespace synod_server {

namespace {

using synod::node_id;
using synod::quorum_node;
using synod::raft::quorum_table;

constexpr int votes(node_id node) { return node.value == 1 ? 3 : 1; }
constexpr std::uint64_t site(node_id node) { return node.value < 3 ? node.value : 3; }
constexpr auto first_and_another = quorum_node<"1"> & (quorum_node<"2"> | quorum_node<"3">);

struct two_write {
  static auto of(std::span<node_id const> voters) noexcept {
    return synod::writes_by<2>{voters.size()};
  }
};

// One type for all rules, so that the core is compiled once.
struct chosen_rule {
  static inline std::string name;

  struct tables {
    quorum_table elect{0};
    quorum_table commit{0};
    quorum_table reads() const noexcept { return elect; }
    quorum_table writes() const noexcept { return commit; }
    bool operator==(tables const&) const = default;
  };
  static tables of(std::span<node_id const> voters) noexcept {
    auto const by = [&]<class Rule>(Rule) {
      return tables{synod::raft::table_by_rule<Rule, true>(voters),
                    synod::raft::table_by_rule<Rule, false>(voters)};
    };
    if (name == "weighted") return by(synod::by_votes<votes>{});
    if (name == "hierarchical") return by(synod::by_groups<site>{});
    if (name == "expression") return by(synod::by_expression<first_and_another>{});
    return name == "flexible" ? by(two_write{}) : tables{};
  }
};

struct by_chosen_rule : synod::raft::with<synod::option::storage<synod::any_log>,
                                          synod::option::quorum<chosen_rule>> {};

}  // namespace

std::unique_ptr<kv_service> make_service(boost::asio::io_context& loop, server_options const&,
                                         synod::service_options const& chosen, redis_machine keys,
                                         synod::service_tuning const& tuning) {
  chosen_rule::name = chosen.cluster;
  return std::make_unique<synod::service<redis_machine, synod::raft::core<by_chosen_rule>>>(
      loop, chosen, std::move(keys), tuning);
}

}  // namespace synod_server
