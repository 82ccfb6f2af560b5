// SPDX-License-Identifier: BSL-1.0
// Connects the production `outstanding_calls` to a simulated client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/sim/detail/typed_model.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Carries one call at a time. `outstanding_calls` decides what is sent and how the call ends; the
/// simulator decides when and where `request()` arrives. The client's clock stands still, so calls
/// never time out, and sessions are used even after they have expired.
class client_connection {
 public:
  explicit client_connection(duration session_timeout) noexcept : calls_(session_timeout) {}

  void begin(sim_call const& call) {
    outstanding_call added;
    added.how = call.is_question ? delivery::question : delivery::exactly_once;
    added.until = {~std::uint64_t{0}};
    added.leeway = {};
    status_.reset();
    calls_.add(added, call.bytes);
    send();
  }
  /// A query, or one framed entry.
  std::span<std::byte const> request() const noexcept { return out_.bytes; }
  /// The outcome of any copy of `request()`.
  void on_answer(answer what) {
    what.offset = 0;
    calls_.on_answer(out_.id, what);
    send();
  }
  void disconnect() {
    calls_.disconnected();
    send();
  }
  void cancel() {
    std::uint64_t const scope = 0;
    calls_.cancel({&scope, 1});
    send();
  }

  /// Empty while the call is in flight.
  std::optional<call_status> status() const noexcept { return status_; }
  std::vector<std::byte> const& response() const noexcept { return response_; }

 private:
  struct send_buffer {
    ticket id;
    std::vector<std::byte> bytes;

    void propose(ticket sent, payload entries) { query(sent, entries.bytes); }
    void query(ticket sent, std::span<std::byte const> request) {
      id = sent;
      bytes.assign(request.begin(), request.end());
    }
  };

  void send() {
    calls_.resume();
    calls_.send(out_, {});
    auto& finished = calls_.finished();
    if (finished.empty()) return;
    status_ = finished.front().status;
    response_.assign(finished.front_bytes().begin(), finished.front_bytes().end());
    finished.pop();
  }

  runtime::outstanding_calls calls_;
  send_buffer out_;
  std::optional<call_status> status_;
  std::vector<std::byte> response_;
};

}  // namespace synod::inline SYNOD_ABI::detail
