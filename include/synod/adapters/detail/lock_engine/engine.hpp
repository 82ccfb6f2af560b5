// SPDX-License-Identifier: BSL-1.0
// The thread and state that a client shares with its handles.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/adapters/detail/lock_engine/claim_table.hpp"
#include "synod/adapters/detail/lock_engine/counters.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/client_loop.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

enum class call_kind : std::uint8_t {
  ordinary,
  grant,
  waiting,   ///< for other clients, so it has no default timeout
  essential  ///< keeps or frees what is held, so it is never rejected
};

/// The client stops it, so its operations need not own it.
class engine {
 public:
  using server_factory = std::function<std::unique_ptr<server_api>(environment&)>;

  /// Throws `service_error` for an invalid option.
  template <class Options>
  engine(std::string system, Options const& options, server_factory const& make_server)
      : loop(),
        in(loop.clock(), std::move(system), options.events),
        server(make_server(in)),
        call_timeout_(options.call_timeout),
        max_calls_(options.max_calls) {
    if (call_timeout_ == duration{}) throw service_error("call_timeout: must be positive");
    if (max_calls_ == 0) throw service_error("max_calls: must be positive");
  }
  engine(engine const&) = delete;
  engine& operator=(engine const&) = delete;
  ~engine() {
    // A forked child has none of the threads that the destructor would join.
    if (loop.clock().is_inherited()) {
      [[maybe_unused]] auto const* const leaked = server.release();
    }
  }

  void stop() {
    loop.stop([this] { server->close(); });
  }

  /// Thread-safe. `start` lives until its task has ended.
  template <class T>
  void run(call_kind kind, call_options const& options, completion<T> then,
           std::function<task<reply<T>>(call_scope&)> start) {
    loop.post([this, kind, options, done = std::move(then),
               begin = std::make_shared<decltype(start)>(std::move(start))](bool is_running) {
      if (!is_running) return done(call_status::not_running);
      if (is_full(kind))
        return done(
            in.fail(call_status::overloaded, "too many calls, leases or locks; raise max_calls"));
      auto const scope = make_scope(kind, options);
      ++calls_;
      spawn((*begin)(*scope), [this, scope, begin, done](reply<T> outcome) {
        --calls_;
        done(std::move(outcome));
      });
    });
  }

  runtime::client_loop loop;
  environment in;
  std::unique_ptr<server_api> server;
  claim_table claims{in, *server};
  remote::counters counters{in, *server};

 private:
  bool is_full(call_kind kind) const noexcept {
    if (kind == call_kind::essential) return false;
    return calls_ + claims.held() >= max_calls_ ||
           (kind == call_kind::grant && claims.leases() >= max_calls_);
  }
  std::shared_ptr<call_scope> make_scope(call_kind kind, call_options const& options) const {
    auto scope = std::make_shared<call_scope>(
        loop.clock(),
        options.timeout.value_or(kind == call_kind::waiting ? no_timeout : call_timeout_));
    scope->has_default_timeout = !options.timeout;
    if (options.cancel) scope->end_on(*options.cancel, call_status::cancelled);
    return scope;
  }

  duration call_timeout_;
  std::size_t max_calls_;
  std::size_t calls_ = 0;
};
using engine_ptr = std::shared_ptr<engine>;

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
