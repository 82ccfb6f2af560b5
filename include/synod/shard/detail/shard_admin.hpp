// SPDX-License-Identifier: BSL-1.0
// Adds, drains and replaces the nodes of a sharded service.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/calls/admin_requests.hpp"
#include "synod/service/detail/cluster_status.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI {

namespace runtime::sharding {
template <class Token>
concept admin_token = !std::convertible_to<Token, call_options>;
}  // namespace runtime::sharding

/// Thread-safe. Each operation blocks, unless its last argument is a callback or a completion
/// token. A change yields a `reply<void>` once it is recorded; replicas then move in the
/// background. Repeating a change is safe. docs/sharding-operations.md lists the rejections.
class shard_admin {
 public:
  shard_admin(shard_admin const&) = delete;
  shard_admin& operator=(shard_admin const&) = delete;

  /// `entry` is like one of `peers`: "4=10.0.0.4:7379/zone=a/weight=2".
  template <class Token = use_blocking>
  auto add_node(std::string_view entry, call_options const& options = {},
                Token&& token = {}) const {
    return change(runtime::sharding::metadata::add_node{std::string{entry}}, options,
                  std::forward<Token>(token));
  }
  template <runtime::sharding::admin_token Token>
  auto add_node(std::string_view entry, Token&& token) const {
    return add_node(entry, {}, std::forward<Token>(token));
  }

  /// Moves all replicas off a node, running or not, and then removes it.
  template <class Token = use_blocking>
  auto drain_node(std::uint64_t id, call_options const& options = {}, Token&& token = {}) const {
    return change(runtime::sharding::metadata::drain_node{{id}}, options,
                  std::forward<Token>(token));
  }
  template <runtime::sharding::admin_token Token>
  auto drain_node(std::uint64_t id, Token&& token) const {
    return drain_node(id, {}, std::forward<Token>(token));
  }

  /// The new node takes the old one's place on the ring and, by default, its zone and weight.
  template <class Token = use_blocking>
  auto replace_node(std::uint64_t id, std::string_view entry, call_options const& options = {},
                    Token&& token = {}) const {
    return change(runtime::sharding::metadata::replace_node{{id}, std::string{entry}}, options,
                  std::forward<Token>(token));
  }
  template <runtime::sharding::admin_token Token>
  auto replace_node(std::uint64_t id, std::string_view entry, Token&& token) const {
    return replace_node(id, entry, {}, std::forward<Token>(token));
  }

  /// Tells all nodes where a node listens for peers from now on: "10.0.0.9:7379".
  template <class Token = use_blocking>
  auto set_address(std::uint64_t id, std::string_view address, call_options const& options = {},
                   Token&& token = {}) const {
    return change(runtime::sharding::metadata::set_address{{id}, std::string{address}}, options,
                  std::forward<Token>(token));
  }
  template <runtime::sharding::admin_token Token>
  auto set_address(std::uint64_t id, std::string_view address, Token&& token) const {
    return set_address(id, address, {}, std::forward<Token>(token));
  }

  /// Yields a `reply<cluster_status>`.
  template <class Token = use_blocking>
  auto status(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<cluster_status>(
        admin_calls_->clock(), options, std::forward<Token>(token),
        [to = admin_calls_](call_options const& chosen,
                            detail::completion<cluster_status> const& then) {
          runtime::sharding::metadata::admin_request{*to, chosen}.report(then);
        });
  }
  template <runtime::sharding::admin_token Token>
  auto status(Token&& token) const {
    return status({}, std::forward<Token>(token));
  }

  /// Waits until no replica has to move. There is no timeout by default.
  template <class Token = use_blocking>
  auto wait_until_balanced(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<void>(
        admin_calls_->clock(), options, std::forward<Token>(token),
        [to = admin_calls_](call_options const& chosen, detail::completion<void> const& then) {
          runtime::sharding::metadata::admin_request{*to, chosen}.wait_until_balanced(then);
        });
  }
  template <runtime::sharding::admin_token Token>
  auto wait_until_balanced(Token&& token) const {
    return wait_until_balanced({}, std::forward<Token>(token));
  }

 protected:
  explicit shard_admin(runtime::sharding::shard_calls& to) noexcept : admin_calls_(&to) {}
  ~shard_admin() = default;

 private:
  template <class Token>
  auto change(runtime::sharding::metadata::command const& request, call_options const& options,
              Token&& token) const {
    return detail::run_operation<void>(
        admin_calls_->clock(), options, std::forward<Token>(token),
        [to = admin_calls_, request](call_options const& chosen,
                                     detail::completion<void> const& then) {
          runtime::sharding::metadata::admin_request{*to, chosen}.change(request, then);
        });
  }

  runtime::sharding::shard_calls* admin_calls_;
};

}  // namespace synod::inline SYNOD_ABI
