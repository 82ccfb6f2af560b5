// SPDX-License-Identifier: BSL-1.0
// The store's operations in etcd.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "synod/adapters/etcd/detail/range_reader.hpp"
#include "synod/adapters/etcd/detail/txn_limits.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_txn.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

class remote_store final : public mvcc::store_backend {
 public:
  using store_status = coordination::store_status;

  /// `reports_quota`: see `unary_request`; it applies to txns.
  explicit remote_store(connection_ptr to, bool reports_quota = false)
      : to_(std::move(to)), reports_quota_(reports_quota) {}

  synod::detail::scheduler& clock() const override { return to_->loop(); }
  std::optional<duration> timeout() const override { return to_->options().call_timeout; }
  void send(api::operation const& call, call_options const& options,
            completion<store_result> then) const override {
    std::visit([&](auto const& one) { this->execute(one, options, then); }, call);
  }
  void send(api::next_page const& call, call_options const& options,
            completion<store_result> then) const override {
    api::range rest = call.request;
    rest.revision = call.rest.revision - 1;
    if (rest.descending) {
      rest.keys.end = call.after;
    } else {
      rest.keys.key = call.after + '\0';
    }
    reader(options).read_page(rest, call.rest.index, [then](reply<store_result> response) {
      // The first page was read at this revision, so a restore has discarded it.
      if (response.status() == call_status::future_revision) return then(call_status::compacted);
      then(std::move(response));
    });
  }
  void send(api::compact const& call, call_options const& options,
            completion<store_status> then) const override {
    to_->call(
        {"/etcdserverpb.KV/Compact", field_writer{}.number(1, call.revision).finish(),
         effect::write},
        read_header, options,
        [call, then, reads = reader(options)](reply<std::int64_t> const& revision) mutable {
          if (!revision) return then(revision.status());
          // The compaction is done even if the keys cannot be counted.
          reads.fetch(count_all(), [call, then, at = *revision](reply<store_result> const& all) {
            then(store_status{at, call.revision, all ? static_cast<std::uint64_t>(all->count) : 0});
          });
        });
  }
  void send(api::status const&, call_options const& options,
            completion<store_status> then) const override {
    range_reader reads = reader(options);
    reads.fetch(count_all(), [reads, then](reply<store_result> const& all) mutable {
      if (!all) return then(all.status());
      reads.find_compaction({all->revision, 0, static_cast<std::uint64_t>(all->count)}, 1,
                            all->revision, then);
    });
  }
  void send(api::lease_keys const& call, call_options const& options,
            completion<mvcc::key_page> then) const override {
    to_->call({"/etcdserverpb.Lease/LeaseTimeToLive",
               field_writer{}.number(1, call.lease.value).number(2, /*keys*/ true).finish()},
              read_lease, options, [then](reply<lease_response> response) {
                if (!response) return then(response.status());
                if (response->ttl_seconds < 0 && response->keys.empty())
                  return then(call_status::lease_expired);
                mvcc::key_page found;
                found.items = (*std::move(response)).keys;
                std::sort(found.items.begin(), found.items.end());
                then(std::move(found));
              });
  }
  void send(api::watch const& call, call_options const& options,
            completion<api::watch_page> then) const override {
    to_->watch(call, options, std::move(then));
  }

  bool compares_counts() const override { return false; }
  void commit(api::txn request, call_options const& options,
              completion<store_result> then) const override {
    std::size_t const limit = to_->options().max_txn_operations;
    if (request.compares.size() <= limit && request.then.size() <= limit)
      return execute(request, options, then);
    execute(nest_commit(std::move(request), limit), options, [then](reply<store_result> response) {
      if (response.status() != call_status::future_revision) return then(std::move(response));
      then(store_result{.succeeded = false});
    });
  }

 private:
  static api::range count_all() { return {.keys = coordination::prefix(""), .count_only = true}; }
  range_reader reader(call_options const& options) const { return {to_, {*this, options}}; }
  completion<store_result> noting(api::operation write,
                                  completion<store_result> const& then) const {
    return [to = to_, request = std::move(write), then](reply<store_result> response) {
      if (response) to->history().note_write(request, *response);
      then(std::move(response));
    };
  }

  void execute(api::range const& request, call_options const& options,
               completion<store_result> const& then) const {
    if (request.count_only) return reader(options).fetch(request, then);
    if (request.sort_by == api::sort_target::key)
      return reader(options).read_page(request, range_reader::first_page_keys, then);
    reader(options).read_sorted(request, request.limit > 0 && request.limit < INT32_MAX, then);
  }
  void execute(api::put const& request, call_options const& options,
               completion<store_result> const& then) const {
    to_->call({put_method, encode(request), effect::write}, read_put, options,
              noting(request, then));
  }
  void execute(api::erase const& request, call_options const& options,
               completion<store_result> const& then) const {
    to_->call({erase_method, encode(request), effect::write}, read_erase, options,
              noting(request, then));
  }
  void execute(api::txn const& request, call_options const& options,
               completion<store_result> const& then) const {
    if (call_status const status = check_txn(request); status != call_status::done)
      return to_->reject(status, then);
    bool const writes = mvcc::has_leaf<api::put>(request) || mvcc::has_leaf<api::erase>(request);
    to_->call({"/etcdserverpb.KV/Txn", encode(request), writes ? effect::write : effect::none,
               reports_quota_},
              read_txn, options, writes ? noting(request, then) : then);
  }

  connection_ptr to_;
  bool reports_quota_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
