// SPDX-License-Identifier: BSL-1.0
// HashKV: a hash of this member's keys at one revision, for comparison with the other members.
#include <cstdint>
#include <memory>
#include <utility>

#include "apps/etcd/kv_responses.hpp"
#include "synod/coordination/detail/store_range.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod_etcd {

namespace {

// Hashes one page in each turn of the loop.
struct key_hasher {
  member* node;
  rpc_ptr call;
  std::int64_t revision;
  store_calls::range rest{synod::coordination::prefix("")};
  synod::detail::fingerprint_fold fold{};

  void operator()() {
    if (!call->is_open()) return;
    auto const status = kv::check_revision(node->store(), revision);
    if (status != synod::call_status::done) return call->finish(status_of(status));
    synod::page_budget budget{256 << 10};
    auto const page = mvcc::range_reader{node->store().data, rest, {revision + 1}, budget}.read();
    for (auto const& item : page.items) fold.add(item);
    if (!page.more && !page.rest) return respond();
    rest.keys.key = page.items.back().key + '\0';
    node->after({}, *this);
  }
  void respond() const {
    std::int64_t const compacted = node->store().compacted.revision;
    pb::HashKVResponse response;
    node->fill(*response.mutable_header());
    response.set_hash(static_cast<std::uint32_t>(fold.value()));
    response.set_compact_revision(compacted > 0 ? compacted : -1);
    response.set_hash_revision(revision);
    call->respond(response);
  }
};

}  // namespace

void add_hash(routes& to, member& node) {
  to.add_unary<pb::HashKVRequest>(
      "/etcdserverpb.Maintenance/HashKV", {"/maintenance/hashkv"},
      [&node](pb::HashKVRequest const& request, rpc_ptr const& call) {
        key_hasher{&node, call, request.revision() > 0 ? request.revision() : node.revision()}();
      });
}

}  // namespace synod_etcd
