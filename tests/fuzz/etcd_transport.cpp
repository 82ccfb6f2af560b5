// SPDX-License-Identifier: BSL-1.0
// Any bytes of a client, in any pieces, leave no call, timeout or memory behind in synod-etcd's
// sessions. The first byte selects the protocol and the events, the second the size of the pieces.
#include <google/protobuf/descriptor.pb.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/etcd/http_session.hpp"

namespace {

using namespace synod_etcd;
using nested_message = google::protobuf::DescriptorProto;  // recursive, like a transaction

enum flag : unsigned { http2 = 1, reads_late = 2, drains = 4, loses_leader = 8, disconnects = 16 };

void check(bool condition) {
  if (!condition) std::abort();
}

class echo_stream final : public stream_handler {
 public:
  explicit echo_stream(rpc_ptr call) : call_(std::move(call)) {}
  void on_request(message& request) override {
    check(call_->is_writable());
    call_->write(request);
  }
  void on_requests_end() override { call_->finish({}); }

 private:
  rpc_ptr call_;
};

routes echo_routes(std::vector<rpc_ptr>& pending) {
  routes all;
  all.add_write<nested_message>("/s/now", {"/now"}, [](message& request, rpc_ptr const& call) {
    call->is_writable() ? call->respond(request) : call->retry_when_writable();
  });
  all.add_write<nested_message>("/s/later", {"/later"},
                                [&](message&, rpc_ptr const& call) { pending.push_back(call); });
  all.methods.push_back(
      {"/s/stream", {"/stream"}, &nested_message::default_instance(), {}, [](rpc_ptr const& call) {
         return std::make_shared<echo_stream>(call);
       }});
  all.pages.push_back({"/page", [](std::string const& query, auto const& respond) {
                         respond({200, "text/plain", query});
                       }});
  return all;
}

void respond_to_all(std::vector<rpc_ptr>& pending) {
  for (rpc_ptr const& call : std::exchange(pending, {})) call->respond(nested_message{});
}

void converse(transport_context& context, std::vector<rpc_ptr>& pending, unsigned flags,
              std::size_t step, std::string_view bytes) {
  bool is_awake = false;
  auto const make = (flags & http2) != 0 ? make_http2_session : make_http1_session;
  auto const session = make(context, [&] { is_awake = true; });
  auto const settle = [&](std::size_t limit) {  // hangs if a session spins
    for (is_awake = true; std::exchange(is_awake, false) && !session->is_finished();) {
      byte_buffer out;
      session->run();
      session->produce(out, limit);
      is_awake = is_awake || !out.empty();
      check(session->memory() == context.counters.memory_bytes);
      check(context.counters.open_calls <= context.limits.max_streams);
    }
  };
  for (std::size_t i = 0; i * step < bytes.size() && !session->is_finished(); ++i) {
    session->receive(bytes.substr(i * step, step));
    settle((flags & reads_late) != 0 ? 0 : step);
    context.now += std::chrono::seconds{1};
    context.expire_calls();
    if (i % 4 != 3) continue;
    respond_to_all(pending);
    context.has_leader = (flags & loses_leader) == 0;
    if (!context.has_leader) session->close_leader_streams();
    if ((flags & drains) != 0) session->drain();
  }
  if ((flags & disconnects) != 0) return;
  settle(step);
  session->end_input();
  do {
    respond_to_all(pending);
    settle(step);
  } while (!pending.empty());
  check(session->is_finished());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  if (size < 2) return 0;
  std::vector<rpc_ptr> pending;
  transport_context context{echo_routes(pending),
                            {.max_streams = 8, .max_message_bytes = 512, .max_memory_bytes = 1024}};
  context.make_room = [](http_session const&, std::size_t) { return false; };
  converse(context, pending, data[0], std::size_t{data[1]} + 1,
           {reinterpret_cast<char const*>(data) + 2, size - 2});
  respond_to_all(pending);  // after their connection is gone
  check(context.counters.memory_bytes == 0 && context.counters.open_calls == 0);
  check(context.timeouts.empty());
  return 0;
}
