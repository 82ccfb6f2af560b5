// SPDX-License-Identifier: BSL-1.0
// Builds and encodes a large KV response in the background, from a frozen copy of the store.
#pragma once

#include <cstdint>
#include <new>
#include <optional>
#include <utility>

#include "apps/etcd/framing.hpp"
#include "apps/etcd/job_queue.hpp"
#include "apps/etcd/kv_responses.hpp"
#include "apps/etcd/member.hpp"

namespace synod_etcd::kv {

template <class Response, class Request>
class large_response final : public background_job {
 public:
  /// `failed` is called unless the call gets its response or is closed. `overloaded`: the client
  /// must catch up first.
  large_response(member& node, rpc_ptr call, Request request, mvcc::store_result done,
                 completion failed)
      : call_(std::move(call)),
        failed_(std::move(failed)),
        store_(node.store()),
        request_(std::move(request)),
        done_(std::move(done)),
        max_bytes_(response_limit(node)),
        is_grpc_(call_->is_grpc()) {
    node.fill(header_, done_.revision);
  }

 private:
  bool begin() override {
    if (call_->is_open() && call_->is_writable()) return true;
    call_->is_open() ? failed_(call_status::overloaded) : call_->finish({});
    return false;
  }
  void run() noexcept override {
    store_machine const store = std::move(store_);  // so that this thread frees old versions
    try {
      response_builder builder{store, max_bytes_};
      Response response;
      builder.build(request_, done_, response);
      if (builder.status() != call_status::done) return void(failure_ = builder.status());
      *response.mutable_header() = header_;
      encoded_ = encode_response(response, is_grpc_);
    } catch (std::bad_alloc const&) {
      failure_ = call_status::result_too_large;
    }
  }
  void end() override {
    if (!encoded_) return failed_(failure_);
    call_->write_encoded(*std::move(encoded_));
    call_->finish({});
  }

  rpc_ptr call_;
  completion failed_;
  store_machine store_;  // shares its maps with the original
  Request request_;
  mvcc::store_result done_;
  pb::ResponseHeader header_;
  std::uint64_t max_bytes_;
  bool is_grpc_;
  std::optional<byte_buffer> encoded_;
  call_status failure_ = call_status::result_too_large;
};

}  // namespace synod_etcd::kv
