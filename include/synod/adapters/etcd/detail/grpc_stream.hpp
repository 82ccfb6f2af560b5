// SPDX-License-Identifier: BSL-1.0
// A bidirectional gRPC stream that reads only on demand, so that flow control bounds its memory.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/etcd/detail/grpc_loop.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// For the loop's thread. The handler receives each message, and finally one error.
class grpc_stream : public std::enable_shared_from_this<grpc_stream> {
 public:
  grpc_stream(grpc_loop& loop, context_ptr context, grpc_loop::response_handler handler)
      : loop_(loop), context_(std::move(context)), handler_(std::move(handler)) {}

  /// Sends the first request and reads the first response.
  void open(std::shared_ptr<grpc::Channel> const& channel, char const* method,
            std::string const& request) {
    rpc_ = grpc::GenericStub{channel}.PrepareCall(context_.get(), method, loop_.queue());
    rpc_->StartCall(tag([this, request](bool is_ok) {
      if (!is_ok) return finish();
      can_read_ = can_write_ = true;
      try_write(request);
      read();
    }));
  }
  /// Does nothing while an earlier write is in progress.
  void try_write(std::string const& request) {
    if (!std::exchange(can_write_, false)) return;
    rpc_->Write(to_buffer(request),
                tag([this](bool is_ok) { can_write_ = is_ok && !is_finishing_; }));
  }
  void read() {
    if (!std::exchange(can_read_, false)) return;
    rpc_->Read(&received_, tag([this](bool is_ok) {
      if (!is_ok) return finish();
      can_read_ = true;
      std::string const message = to_bytes(received_);
      received_.Clear();
      handler_({}, message);
    }));
  }
  /// The handler is not called again.
  void close() {
    is_closed_ = true;
    context_->TryCancel();
  }

 private:
  void* tag(std::function<void(bool)> then) {
    return loop_.tag(context_, [self = shared_from_this(), step = std::move(then)](bool is_ok) {
      if (!self->is_closed_) step(is_ok);
    });
  }
  void finish() {
    is_finishing_ = true;
    can_write_ = false;
    rpc_->Finish(&status_, tag([this](bool) {
      handler_(status_.ok() ? grpc::Status{grpc::UNAVAILABLE, "the stream has ended"} : status_,
               {});
    }));
  }

  grpc_loop& loop_;
  context_ptr context_;
  grpc_loop::response_handler handler_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> rpc_;
  grpc::ByteBuffer received_;
  grpc::Status status_;
  bool can_read_ = false;
  bool can_write_ = false;
  bool is_finishing_ = false;
  bool is_closed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
