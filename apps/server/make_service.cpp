// SPDX-License-Identifier: BSL-1.0
// The protocols of the server. A server with another core has its own version of this file.
#include "apps/server/make_service.hpp"

#include <boost/asio/post.hpp>
#include <cstdio>
#include <string>
#include <utility>

#include "apps/daemon/failure.hpp"
#include "synod/paxos.hpp"
#include "synod/raft.hpp"
#include "synod/sim/raft_trace.hpp"
#include "synod/zab.hpp"

namespace synod_server {

namespace {

struct paxos_on_any_log : synod::paxos::with<synod::option::storage<synod::any_log>> {};
struct zab_on_any_log : synod::zab::with<synod::option::storage<synod::any_log>> {};

// Where the core's lines go (--trace): whole turns of the loop, so that a kill cuts no step short.
struct trace_file {
  static inline std::FILE* out = nullptr;  // open until the process exits
  static inline std::string turn;
  static inline boost::asio::io_context* loop = nullptr;

  static bool is_open() noexcept { return loop != nullptr; }
  static void open(std::string const& path, boost::asio::io_context& in) {
    out = std::fopen(path.c_str(), "ae");  // close-on-exec
    if (out == nullptr)
      throw synod_daemon::failure{exit_command_line, "--trace: " + path + " cannot be written"};
    loop = &in;
  }
  static void line(std::string const& text) {
    if (turn.empty()) {
      boost::asio::post(*loop, [] {
        std::fputs(std::exchange(turn, {}).c_str(), out);
        std::fflush(out);
      });
    }
    turn.append(text).push_back('\n');
  }
};

}  // namespace

std::unique_ptr<kv_service> make_service(boost::asio::io_context& loop,
                                         server_options const& options,
                                         synod::service_options const& chosen, redis_machine keys,
                                         synod::service_tuning const& tuning) {
  if (!options.trace.empty()) trace_file::open(options.trace, loop);
  auto const make = [&]<class Config>(Config) -> std::unique_ptr<kv_service> {
    using service = synod::service<redis_machine, synod::traced_core<Config, trace_file>>;
    return std::make_unique<service>(loop, chosen, std::move(keys), tuning);
  };
  switch (options.by) {
    case protocol::paxos: return make(paxos_on_any_log{});
    case protocol::zab: return make(zab_on_any_log{});
    default: return make(synod::raft_on_any_log{});
  }
}

}  // namespace synod_server
