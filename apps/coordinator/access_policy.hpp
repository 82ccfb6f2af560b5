// SPDX-License-Identifier: BSL-1.0
// Decides each request of a client by `--permissions` and `--administrator`, and names it for the
// audit lines.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include "apps/coordinator/call_classes.hpp"
#include "apps/coordinator/permissions.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/node/client_port.hpp"

namespace synod_coordinator {

/// Use it only in the node's thread. It must outlive the node's connections.
class access_policy final : public synod::runtime::access_rules {
 public:
  using client = synod::runtime::client_identity;
  using decision = synod::runtime::access_decision;
  using bytes = std::span<std::byte const>;

  /// Without `rules`, only the calls for administrators are denied. No client has connected yet.
  /// `state` returns this node's, which may lag.
  void guard(synod::runtime::client_port& port, std::optional<permissions> rules,
             std::function<co::machine const&()> state) {
    port_ = &port;
    rules_ = std::move(rules);
    state_ = std::move(state);
    port.guard().policy = this;
  }
  /// A client that loses a permission is disconnected, which ends its watches and waits.
  void replace(permissions next) {
    permissions const before = std::exchange(rules_.value(), std::move(next));
    port_->disconnect_if([&](client const& who) {
      return !who.is_administrator && before.exceed(rules_.value(), who.names);
    });
  }

  decision decide(client const& who, bytes call) const override {
    namespace node = synod::runtime;
    if (auto const own = node::read_admin_message<node::admin_request>(call)) {
      bool const changes = !std::holds_alternative<node::read_node_status>(*own);
      if (!may_manage(who, changes)) return {.missing = missing_to_manage(changes)};
      return {true, changes};
    }
    classified_call const* const type = type_of_call(call);
    bool const is_confined = rules_ && !who.is_administrator;
    if (type == nullptr) return {!is_confined};
    if (is_confined) return decide_by_rules(*rules_, who, *type, call);
    bool const takes_over = type->ends_claims && who.is_administrator &&
                            names_foreign_lease(who, type->classify(call).value_or(call_class{}));
    return {who.is_administrator || !type->is_reserved, type->is_administrative || takes_over,
            !who.is_administrator};
  }
  bool may_manage(client const& who, bool changes) const override {
    if (who.is_administrator || !rules_) return who.is_administrator || !changes;
    return rules_->allow(who.names, {changes ? level::administer : level::read, kind::cluster});
  }
  std::string missing_to_manage(bool changes) const override {
    if (!rules_) return access_rules::missing_to_manage(changes);
    return changes ? "administer cluster" : "read cluster";
  }
  std::string describe(bytes call) const override {
    namespace node = synod::runtime;
    if (auto const own = node::read_admin_message<node::admin_request>(call))
      return action_of(*own);
    classified_call const* const type = type_of_call(call);
    if (type == nullptr) return "unknown";
    call_class const found = type->classify(call).value_or(call_class{});
    std::string text = type->name;
    auto const named = std::ranges::find(found.needs, false, &need::takes_any_prefix);
    if (named != found.needs.end()) {
      std::string_view const plural = kind_names.at(static_cast<std::size_t>(named->what));
      std::string const& name = named->names.key;
      text += node::audit_field(plural.substr(0, plural.size() - 1),
                                name == std::string(1, '\0') ? "" : name);
    }
    if (!found.leases.empty()) text += " lease=" + std::to_string(found.leases.front().value);
    return text + found.fields;
  }
  bool takes_stamps() const override { return true; }

 private:
  decision decide_by_rules(permissions const& rules, client const& who, classified_call const& type,
                           bytes call) const {
    std::optional<call_class> found = type.classify(call);
    if (!found) return {};                                  // a newer node might execute it
    for (earlier_request const& each : found->continued) {  // the rules may have changed since
      if (std::string const* const name = each.name_in(state_()))
        found->on(level::write, each.what, *name);
    }
    for (need const& each : found->needs) {
      if (!rules.allow(who.names, each)) return {.missing = text_of(each)};
    }
    bool const is_foreign = names_foreign_lease(who, *found);
    if (may_manage(who, true)) return {true, type.is_administrative || is_foreign};
    if (is_foreign) return {.missing = "its own lease"};
    // This node may not know a lease yet, so the state machine checks the commands again.
    return {true, type.is_administrative, !type.is_administrative, std::move(found->leases)};
  }
  bool names_foreign_lease(client const& who, call_class const& call) const {
    return std::ranges::any_of(call.leases, [&](synod::lease_id each) {
      std::uint64_t const owner = state_().leases->owner_of(each);
      return owner != 0 && owner != who.id;
    });
  }
  /// As a rule has it.
  static std::string text_of(need const& wanted) {
    std::string text{level_names.at(static_cast<std::size_t>(wanted.how))};
    if (wanted.what == kind::anything) return text + " on anything";
    text.append(" ").append(kind_names.at(static_cast<std::size_t>(wanted.what)));
    if (wanted.takes_any_prefix) return text;
    bool const is_all = wanted.names.key.empty() || wanted.names.key == std::string(1, '\0');
    if (is_all) return text + " *";
    bool const needs_star = !is_one_name(wanted.names) && !wanted.names.key.ends_with('/');
    return text + " " + wanted.names.key + (needs_star ? "*" : "");
  }

  synod::runtime::client_port* port_ = nullptr;
  std::optional<permissions> rules_;
  std::function<co::machine const&()> state_;
};

}  // namespace synod_coordinator
