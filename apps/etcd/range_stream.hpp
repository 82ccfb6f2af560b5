// SPDX-License-Identifier: BSL-1.0
// RangeStream: sends one revision of a range in chunks, as fast as the client reads them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "apps/etcd/kv_requests.hpp"
#include "apps/etcd/kv_responses.hpp"
#include "synod/coordination/detail/store_range.hpp"

namespace synod_etcd::kv {

class range_stream final : public stream_handler,
                           public std::enable_shared_from_this<range_stream> {
 public:
  range_stream(member& node, rpc_ptr call) : node_(node), call_(std::move(call)) {}

  void on_request(message& received) override {
    if (std::exchange(has_request_, true)) return;
    request_ = std::move(static_cast<pb::RangeRequest&>(received));
    if (auto const error = check(request_)) return call_->finish(*error);
    rest_ = to_range(request_);
    if (rest_.descending || (is_sorted() && request_.sort_order() != pb::RangeRequest::NONE))
      return call_->finish(
          {status_code::unimplemented, "RangeStream does not support custom sort orders"});
    if (mvcc::has_filters(rest_))
      return call_->finish(
          {status_code::unimplemented, "RangeStream does not support revision filters"});
    if (request_.serializable()) return start(call_status::done);
    node_.linearize([weak = weak_from_this()](call_status status) {
      if (auto const self = weak.lock()) self->start(status);
    });
  }
  void on_requests_end() override {
    if (!has_request_) call_->finish({status_code::internal, "synod-etcd: the request is missing"});
  }
  void on_writable() override {
    if (is_blocked_) resume();
  }

 private:
  static constexpr std::uint64_t max_chunk_bytes = 1 << 20;

  bool is_sorted() const noexcept { return rest_.sort_by != store_calls::sort_target::key; }

  void start(call_status status) {
    if (status == call_status::done) status = check_revision(node_.store(), request_.revision());
    if (status != call_status::done) return call_->finish(status_of(status));
    header_revision_ = node_.revision();
    if (request_.revision() <= 0) request_.set_revision(header_revision_);
    resume();
  }
  void resume() {
    is_blocked_ = !call_->is_open() || !call_->is_writable();
    if (is_blocked_) return;
    if (node_.is_corrupt()) return call_->finish(errors::corrupt);
    call_status const status = check_revision(node_.store(), request_.revision());
    if (status != call_status::done) return call_->finish(status_of(status));
    if (is_sorted() || rest_.count_only) return send_whole();
    send_chunk();
  }
  void send_whole() {
    pb::RangeStreamResponse response;
    response_builder builder{node_.store(), response_limit(node_)};
    builder.build(request_, {}, *response.mutable_range_response());
    if (builder.status() != call_status::done) return call_->finish(read_error(builder.status()));
    send_last(response);
  }
  void send_chunk() {
    auto const& data = node_.store().data;
    mvcc::store_position const at{request_.revision() + 1};
    std::int64_t const limit = request_.limit() > 0 ? request_.limit() : INT64_MAX;
    rest_.limit = std::min(limit - sent_, sent_ + 10);  // doubles, like etcd's
    synod::page_budget budget{
        std::min<std::uint64_t>(max_chunk_bytes, node_.settings().max_request_bytes)};
    auto found = mvcc::range_reader{data, rest_, at, budget}.read();
    pb::RangeStreamResponse response;
    auto& chunk = *response.mutable_range_response();
    move_items(rest_, found, chunk);
    sent_ += chunk.kvs_size();
    bool const has_more = found.more || found.rest;
    if (has_more) rest_.keys.key = chunk.kvs().rbegin()->key() + '\0';
    if (!has_more || sent_ == limit) {
      chunk.set_more(has_more);
      chunk.set_count(sent_ + (has_more ? data.count(rest_.keys, at) : 0));
      return send_last(response);
    }
    call_->write(response);
    node_.after({}, [self = shared_from_this()] { self->resume(); });
  }
  void send_last(pb::RangeStreamResponse& response) {
    node_.fill(*response.mutable_range_response()->mutable_header(), header_revision_);
    call_->respond(response);
  }

  member& node_;
  rpc_ptr call_;
  pb::RangeRequest request_;
  store_calls::range rest_;
  std::int64_t header_revision_ = 0;
  std::int64_t sent_ = 0;
  bool has_request_ = false;
  bool is_blocked_ = false;
};

}  // namespace synod_etcd::kv
