// SPDX-License-Identifier: BSL-1.0
// etcd's KV service.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "apps/etcd/kv_requests.hpp"
#include "apps/etcd/kv_responses.hpp"
#include "apps/etcd/large_response.hpp"
#include "apps/etcd/range_stream.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/coordination/detail/store_txn.hpp"

namespace synod_etcd::kv {
namespace {

using outcome = synod::reply<mvcc::store_result>;

/// A larger response is not built while its client is behind.
constexpr std::uint64_t small_response_bytes = 4096;
/// Beyond these, a response is built in the background.
constexpr std::uint64_t inline_response_bytes = 256 << 10;
constexpr std::size_t inline_keys = 2048;
/// What etcd adds to a write before it applies --max-request-bytes.
constexpr std::size_t proposal_overhead = 17;

/// Returns `done` if it has responded, `overloaded` if the client must catch up first, and
/// `result_too_large` if this is work for `respond_later`.
template <class Response, class Request>
call_status try_respond(member& node, rpc& call, Request const& request,
                        mvcc::store_result const& done) {
  bool const is_behind = !call.is_writable();
  response_builder builder{node.store(), is_behind ? small_response_bytes : inline_response_bytes,
                           inline_keys};
  Response response;
  builder.build(request, done, response);
  if (builder.status() == call_status::result_too_large && is_behind)
    return call_status::overloaded;
  if (builder.status() != call_status::done) return builder.status();
  node.fill(*response.mutable_header(), done.revision);
  call.respond(response);
  return call_status::done;
}

template <class Response, class Request>
void respond_later(member& node, rpc_ptr const& call, Request request, mvcc::store_result done,
                   completion failed) {
  node.background().add(call->connection(),
                        std::make_unique<large_response<Response, Request>>(
                            node, call, std::move(request), std::move(done), std::move(failed)));
}

outcome evaluate(store_machine const& store, pb::RangeRequest const& request) {
  call_status const status = check_revision(store, request.revision());
  if (status != call_status::done) return status;
  return mvcc::store_result{.revision = store.data.revision()};
}
outcome evaluate(store_machine const& store, pb::TxnRequest& request) {
  return store.query(store_calls::read_txn{to_call(request)});
}

template <class Response, class Request>
void read_locally(member& node, Request& request, rpc_ptr const& call) {
  if (!call->is_open()) return;
  if (node.is_corrupt()) return call->finish(errors::corrupt);
  auto const failed = [call](call_status why) {
    why == call_status::overloaded ? call->retry_when_writable() : call->finish(read_error(why));
  };
  outcome const done = evaluate(node.store(), request);
  if (!done) return failed(done.status());
  call_status const status = try_respond<Response>(node, *call, request, *done);
  if (status == call_status::done) return;
  if (status != call_status::result_too_large) return failed(status);
  auto const deadline = call->deadline();
  if (deadline &&
      member::clock::now() + node.background().expected_wait(call->connection()) > *deadline)
    return call->finish(status_of(call_status::overloaded));
  respond_later<Response>(node, call, std::move(request), *done, failed);
}
template <class Response, class Request>
void serve_read(member& node, Request& request, rpc_ptr const& call) {
  if (is_serializable(request)) return read_locally<Response>(node, request, call);
  node.linearize([&node, call, kept = std::move(request)](call_status status) mutable {
    if (status != call_status::done) return call->finish(status_of(status));
    read_locally<Response>(node, kept, call);
  });
}

/// Must not look like a rejection, nor have a code after which clients retry.
rpc_status lost_response(call_status why) {
  return {status_code::unknown,
          std::string{"synod-etcd: the request was executed, but its response "} +
              (why == call_status::compacted ? "was compacted before it could be sent"
                                             : "exceeds --max-response-mib")};
}

template <class Response, class Request>
struct write_completion {
  member* node;
  rpc_ptr call;
  Request request;
  synod::duration pause{};

  void operator()(outcome const& done) {
    if (!call->is_open()) return;
    if (!done) return call->finish(status_of(done.status()));
    call_status const status = try_respond<Response>(*node, *call, request, *done);
    if (status == call_status::done) return;
    if (status != call_status::result_too_large) return fail(status, done);
    respond_later<Response>(
        *node, call, request, *done,
        [self = *this, done](call_status why) mutable { self.fail(why, done); });
  }
  void fail(call_status status, outcome const& done) {
    if (status != call_status::overloaded) return call->finish(lost_response(status));
    pause = synod::detail::backoff{synod::milliseconds(2), synod::milliseconds(100)}.after(pause);
    std::chrono::milliseconds const delay{pause.ns / 1'000'000};
    node->after(delay, [self = std::move(*this), done]() mutable { self(done); });
  }
};

void submit(member& node, rpc const& call, auto const& command, auto then) {
  node.submit(call, command, std::move(then));
}
void submit(member& node, rpc const& call, store_calls::txn&& command, auto then) {
  if (mvcc::has_leaf<store_calls::put>(command)) return node.submit(call, command, std::move(then));
  node.submit(call, store_calls::erase_txn{std::move(command)},
              std::move(then));  // works over quota
}
template <class Response, class Request>
void serve_write(member& node, Request& request, rpc_ptr const& call) {
  if (request.ByteSizeLong() + proposal_overhead > node.settings().max_request_bytes)
    return call->finish(errors::request_too_large);
  auto command = to_call(request);
  submit(node, *call, std::move(command),
         write_completion<Response, Request>{&node, call, std::move(request)});
}

void serve(member& node, pb::RangeRequest& request, rpc_ptr const& call) {
  if (auto const error = check(request)) return call->finish(*error);
  serve_read<pb::RangeResponse>(node, request, call);
}
void serve(member& node, pb::PutRequest& request, rpc_ptr const& call) {
  if (auto const error = check(request)) return call->finish(*error);
  serve_write<pb::PutResponse>(node, request, call);
}
void serve(member& node, pb::DeleteRangeRequest& request, rpc_ptr const& call) {
  if (auto const error = check(request)) return call->finish(*error);
  serve_write<pb::DeleteRangeResponse>(node, request, call);
}
void serve(member& node, pb::TxnRequest& request, rpc_ptr const& call) {
  if (auto const error = check(request, node.settings().max_txn_ops)) return call->finish(*error);
  if (!is_read_only(request)) return serve_write<pb::TxnResponse>(node, request, call);
  call->mark_read_only();
  serve_read<pb::TxnResponse>(node, request, call);
}
void serve(member& node, pb::CompactionRequest const& request, rpc_ptr const& call) {
  node.submit(*call, store_calls::compact{request.revision()},
              [&node, call](synod::reply<synod::coordination::store_status> const& done) {
                if (!done) return call->finish(status_of(done.status()));
                pb::CompactionResponse response;
                node.fill(*response.mutable_header(), done->revision);
                call->respond(response);
              });
}

}  // namespace
}  // namespace synod_etcd::kv

void synod_etcd::add_kv(routes& to, member& node) {
  auto const handler = [&node](auto& request, rpc_ptr const& call) {
    kv::serve(node, request, call);
  };
  to.add_unary<pb::RangeRequest>("/etcdserverpb.KV/Range", {"/kv/range"}, handler);
  to.add_write<pb::PutRequest>("/etcdserverpb.KV/Put", {"/kv/put"}, handler);
  to.add_write<pb::DeleteRangeRequest>("/etcdserverpb.KV/DeleteRange", {"/kv/deleterange"},
                                       handler);
  to.add_write<pb::TxnRequest>("/etcdserverpb.KV/Txn", {"/kv/txn"}, handler);
  to.add_unary<pb::CompactionRequest>("/etcdserverpb.KV/Compact", {"/kv/compaction"}, handler);
  to.methods.push_back({.path = "/etcdserverpb.KV/RangeStream",
                        .json_paths = {"/kv/rangestream"},
                        .request_type = &pb::RangeRequest::default_instance(),
                        .open_stream = [&node](rpc_ptr const& call) {
                          return std::make_shared<kv::range_stream>(node, call);
                        }});
}
