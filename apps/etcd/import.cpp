// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/import.hpp"

#include "apps/etcd/errors.hpp"
#include "apps/etcd/key_values.hpp"
#include "apps/etcd/lease.hpp"
#include "etcd.pb.h"

namespace synod_etcd {
namespace {

rpc_status import_failure(synod::call_status status) {
  auto const rejected = [](char const* why) {
    return rpc_status{status_code::failed_precondition, std::string{"synod-etcd: "} + why};
  };
  switch (status) {
    case synod::call_status::already_exists:
      return rejected("the target is not empty; import into a cluster that was never written to");
    case synod::call_status::stale_token: return rejected("this import is not the one in progress");
    case synod::call_status::conflict: return rejected("the number of keys or leases differs");
    default: return status_of(status);
  }
}

import_calls::add import_batch(pb::ImportRequest const& request) {
  import_calls::add batch{request.token()};
  for (auto const& each : request.leases())
    batch.leases.push_back({lease_named_in(each), lease_ttl(each.ttl())});
  for (auto const& each : request.kvs()) {
    synod::lease_id const lease{static_cast<std::uint64_t>(each.lease())};
    batch.items.push_back({each.key(), each.value(), each.create_revision(), each.mod_revision(),
                           each.version(), lease});
  }
  return batch;
}

void fill_import_response(pb::ImportResponse& to, std::uint64_t token) { to.set_token(token); }
void fill_import_response(pb::ImportResponse& to, mvcc::store_result found) {
  for (auto& each : found.items) move_item(each, *to.add_kvs());
}

void serve_import(member& node, pb::ImportRequest const& request, rpc_ptr const& call) {
  auto const run = [&]<class Step>(Step const& step) {
    using result = synod::answer_of<machine, Step>;
    node.submit(*call, step, [call](synod::reply<result> const& outcome) {
      if (!outcome.done()) return call->finish(import_failure(outcome.status()));
      pb::ImportResponse response;
      if constexpr (!std::is_void_v<result>) fill_import_response(response, *outcome);
      call->respond(response);
    });
  };
  switch (request.step()) {
    case pb::ImportRequest::BEGIN: return run(import_calls::begin{request.revision()});
    case pb::ImportRequest::ADD: return run(import_batch(request));
    case pb::ImportRequest::READ: return run(import_calls::read{request.token(), request.key()});
    case pb::ImportRequest::FINISH:
      return run(import_calls::finish{request.token(),
                                      static_cast<std::uint64_t>(request.key_count()),
                                      static_cast<std::uint64_t>(request.lease_count())});
    default:
      return call->finish({status_code::invalid_argument, "synod-etcd: unknown import step"});
  }
}

}  // namespace

void add_import(routes& to, member& node) {
  to.add_unary<pb::ImportRequest>("/synod.Migration/Import", {"/synod/import"},
                                  std::bind_front(serve_import, std::ref(node)));
  to.reserve_last<pb::ImportRequest>([](auto const& request) {
    return " step=" + std::string{pb::ImportRequest::Step_Name(request.step())};
  });
}

}  // namespace synod_etcd
