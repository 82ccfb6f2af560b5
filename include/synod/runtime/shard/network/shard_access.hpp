// SPDX-License-Identifier: BSL-1.0
// The `access_rules` of one group of a sharded service.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/node/access_rules.hpp"
#include "synod/runtime/shard/base/node_view.hpp"
#include "synod/runtime/shard/machine/request_adapter.hpp"
#include "synod/runtime/shard/map/metadata_calls.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class shard_access final : public runtime::access_rules {
 public:
  shard_access(network_host& host, call_catalog const& calls, group_id group, bool is_query)
      : host_(host), calls_(calls), group_(group), is_query_(is_query) {}

  std::string describe(byte_view request) const override {
    if (group_ == metadata_group && finalizes(request)) return "finalize_upgrade";
    if (group_ == metadata_group) return notes_restore(request) ? "restore" : change_in(request);
    std::string names;
    adapted_request(request, [&](byte_view call) {
      if (names.size() < 200) names += (names.empty() ? "" : ",") + calls_.name_of(call);
      return byte_string{};
    });
    if (auto const read = decode<data_request>(request); read && names.empty())
      names = std::visit([](auto const& one) { return name_of(one); }, *read);
    return names + " shard=" + std::to_string(group_);
  }
  bool takes_stamps() const override { return group_ != metadata_group; }

 private:
  bool is_administrative(byte_view request) const override {
    return group_ == metadata_group ? !is_query_ || notes_restore(request) || finalizes(request)
                                    : host_.is_administrative(request);
  }
  static bool finalizes(byte_view request) { return std::ranges::equal(request, finalize_query); }
  static bool notes_restore(byte_view request) {
    return !request.empty() && request[0] == restore_query;
  }
  template <class Request>
  static std::string name_of(Request const&) {
    return call_catalog::unqualified(detail::qualified_type_name<Request>());
  }
  static std::string change_in(byte_view request) {
    auto const text_of = [](auto const& one) {
      using runtime::audit_field;
      std::string text = name_of(one);
      if constexpr (requires { one.group; }) text += " shard=" + std::to_string(one.group);
      if constexpr (requires { one.node; }) text += " node=" + std::to_string(one.node.value);
      if constexpr (requires { one.entry; }) text += audit_field("nodes", one.entry);
      if constexpr (requires { one.entries; }) text += audit_field("nodes", one.entries);
      if constexpr (requires { one.address; }) text += audit_field("to", one.address);
      return text;
    };
    auto const command = decode<metadata::command>(request);
    return command ? std::visit(text_of, *command) : "change_nodes";
  }

  network_host& host_;
  call_catalog const& calls_;
  group_id group_;
  bool is_query_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
