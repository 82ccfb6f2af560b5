// SPDX-License-Identifier: BSL-1.0
// A program that asks a service from outside: one connection at a time, to any node that answers.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/adapters/asio/client_connections.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/peer_connection.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/runtime/plain/service_client.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/encryption.hpp"
#include "synod/wire/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Any node serves: it forwards to the leader what only a leader can do. Where nothing is answered
/// for `answer_timeout`, or the connection breaks, the next server of the list is dialled, and what
/// was under way is asked again. While a node holds queries, health checks count as answers.
class client_host final : public call_host {
 public:
  client_host(boost::asio::io_context& loop, std::span<synod::detail::call_type const> types,
              runtime::client_calls const& told, client_options const& chosen,
              std::function<void()> on_sharded = {}, synod::detail::program_types described = {})
      : call_host(loop, types,
                  {.timeout = chosen.call_timeout,
                   .max_calls = chosen.max_calls,
                   .sessions = {.seed = random_bits()}},
                  chosen.events),
        tls_(runtime::open(chosen.tls, false, event_sink())),
        runner_(std::make_shared<runtime::node_runner>(loop)),
        client_(runner_->node(), calls_,
                {runtime::check(chosen), chosen.cluster, told, tls_.get(), event_sink(),
                 [this] { turn(); }, std::move(on_sharded), described}) {
    scheduler_->cut_off = client_.cut_off();
  }

  void start() { client_.start(); }

  void propose(ticket id, payload entries) noexcept override { client_.propose(id, entries); }
  void query(ticket id, std::span<std::byte const> question) noexcept override {
    client_.query(id, question);
  }
  /// Returns false if the connection has no room.
  bool cancel_query(ticket id) noexcept { return client_.cancel_query(id); }

  /// As if a dial of the current server had ended in this way.
  void on_dialled(node_id, boost::asio::ip::tcp::socket socket) {
    tcp().on_dialled(client_.current_server(), std::move(socket));
  }
  void on_dial_failed(node_id, std::string const& reason) {
    tcp().on_dial_failed(client_.current_server(), reason);
  }
  void on_local_shortage(node_id, std::string const& reason) {
    tcp().on_local_shortage(client_.current_server(), reason);
  }

 private:
  runtime::tcp_network& tcp() { return static_cast<runtime::tcp_network&>(client_.network()); }
  void serve(instant at) noexcept override { client_.serve(at); }
  void end() noexcept override { client_.stop(); }

  std::shared_ptr<encryption> tls_;
  std::shared_ptr<runtime::node_runner> runner_;
  runtime::service_client client_;
};

template <class Host>
std::shared_ptr<call_host> start_client(boost::asio::io_context& loop,
                                        std::span<synod::detail::call_type const> types,
                                        runtime::client_calls const& told,
                                        client_options const& options,
                                        synod::detail::program_types described) {
  auto host = std::make_shared<Host>(loop, types, told, options, nullptr, described);
  host->start();
  return host;
}

}  // namespace synod::inline SYNOD_ABI::adapters

// With this header, a program needs no implementation header.
#if defined(SYNOD_SEPARATE_COMPILATION) && !defined(SYNOD_LINKS_LIBRARY)
#include "synod/adapters/asio/detail/host_definitions.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
