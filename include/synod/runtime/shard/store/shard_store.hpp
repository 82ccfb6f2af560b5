// SPDX-License-Identifier: BSL-1.0
// One shard as the backend of a `store`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_txn.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/store/store_link.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Ranges cover this shard only. A single key of another shard is rejected as `wrong_shard`.
class shard_store final : public detail::mvcc::store_backend {
 public:
  /// The shard's number, or one of its keys: a client may not know the number of shards yet.
  using selector = std::variant<group_id, std::string>;

  shard_store(store_link const& link, selector which) : link_(link), which_(std::move(which)) {}

  store_link const& link() const { return link_; }
  detail::scheduler& clock() const override { return link_.calls().clock(); }
  std::optional<duration> timeout() const override { return std::nullopt; }
  void send(store_calls::operation const& call, call_options const& options,
            detail::completion<detail::mvcc::store_result> then) const override {
    auto const* const txn = std::get_if<store_calls::txn>(&call);
    if (txn != nullptr && !detail::mvcc::has_leaf<store_calls::put>(*txn) &&
        !detail::mvcc::has_leaf<store_calls::erase>(*txn))
      return submit(store_calls::read_txn{*txn}, options, std::move(then));
    std::visit([&](auto const& one) { this->submit(one, options, std::move(then)); }, call);
  }
  void send(store_calls::next_page const& call, call_options const& options,
            detail::completion<detail::mvcc::store_result> then) const override {
    submit(call, options, std::move(then));
  }
  void send(store_calls::compact const& call, call_options const& options,
            detail::completion<coordination::store_status> then) const override {
    submit(call, options, std::move(then));
  }
  void send(store_calls::status const& call, call_options const& options,
            detail::completion<coordination::store_status> then) const override {
    submit(call, options, std::move(then));
  }
  void send(store_calls::lease_keys const& call, call_options const& options,
            detail::completion<detail::mvcc::key_page> then) const override {
    submit(call, options, std::move(then));
  }
  void send(store_calls::watch const& call, call_options const& options,
            detail::completion<store_calls::watch_page> then) const override {
    submit(call, options, std::move(then));
  }

 private:
  template <class Call, class Response>
  void submit(Call const& call, call_options const& options,
              detail::completion<Response> then) const {
    post_step(link_.runner(), options, std::move(then),
              [to = link_, which = which_, call](call_options const& rest,
                                                 detail::completion<Response> const& done) {
                auto const* const key = std::get_if<std::string>(&which);
                group_id const shard =
                    key != nullptr ? to.shard_for(*key) : std::get<group_id>(which);
                auto const is_owned = [&](std::string_view each) {
                  return shard_of(each, to.shards()) == shard;
                };
                if (shard >= to.shards() || !sharding::all_keys(call, is_owned))
                  return done(call_status::wrong_shard);
                to.send(shard, call, rest, done);
              });
  }

  store_link link_;
  selector which_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
