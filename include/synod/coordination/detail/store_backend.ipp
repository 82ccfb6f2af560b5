// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/store_backend.hpp.
#pragma once

#include "synod/coordination/detail/store_backend.hpp"
#include "synod/coordination/detail/store_txn.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

template <class = void>  // so that only its users compile it
class replicated_store final : public store_backend {
 public:
  explicit replicated_store(channel<coordination::store_machine> machine) : machine_(machine) {}

  scheduler& clock() const override { return machine_.clock(); }
  std::optional<duration> timeout() const override { return machine_.timeout(); }
  void send(api::operation const& call, call_options const& options,
            completion<store_result> then) const override {
    auto const submit = [&](auto const& one) { machine_.send(one, options, std::move(then)); };
    auto const* const txn = std::get_if<api::txn>(&call);
    if (txn == nullptr || has_leaf<api::put>(*txn)) return std::visit(submit, call);
    if (has_leaf<api::erase>(*txn)) return submit(api::erase_txn{*txn});
    submit(api::read_txn{*txn});
  }
  void send(api::next_page const& call, call_options const& options,
            completion<store_result> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::compact const& call, call_options const& options,
            completion<coordination::store_status> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::status const& call, call_options const& options,
            completion<coordination::store_status> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::lease_keys const& call, call_options const& options,
            completion<key_page> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::watch const& call, call_options const& options,
            completion<api::watch_page> then) const override {
    machine_.send(call, options, std::move(then));
  }

 private:
  channel<coordination::store_machine> machine_;
};

SYNOD_LAZY_INLINE backend_ptr store_on_synod(channel<coordination::store_machine> machine) {
  return std::make_shared<replicated_store<>>(machine);
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
