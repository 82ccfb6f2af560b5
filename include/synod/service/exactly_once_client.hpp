// SPDX-License-Identifier: BSL-1.0
// The client's side of `sessions`: commands one after another, each executed once.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_client.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/replica/detail/answer.hpp"

namespace synod::inline SYNOD_ABI {

/// Takes a command to a machine under `sessions`, and says what to propose until it is known what
/// became of it: opens a session, repeats what was not answered, and goes on in a new session where
/// the old one has ended, unless the command may have been executed in that one. Whoever drives it
/// proposes `next()` at any node, tells it the answer, and repeats that while the command
/// `waits()`.
class exactly_once_client {
 public:
  enum class state : std::uint8_t {
    waits,
    done,                ///< executed once: `response()` is what the machine said
    response_too_large,  ///< executed once, but the response is longer than sessions keep
    not_done,            ///< given up, and certainly never executed
    unknown,             ///< executed once, or not at all
  };

  /// A session ends after so much replicated time without a command.
  explicit exactly_once_client(duration timeout = seconds(60)) noexcept : timeout_(timeout) {}

  /// Takes the next command. One that still waits is given up.
  void begin(std::span<std::byte const> command) {
    if (waits()) give_up();
    command_.assign(command.begin(), command.end());
    state_ = state::waits;
    perhaps_ = false;
    step_ == step::request ? build_request() : build_step();
  }
  bool waits() const noexcept { return state_ == state::waits; }
  state now() const noexcept { return state_; }
  /// Good until the next `begin`.
  std::span<std::byte const> response() const noexcept { return response_; }

  /// What to propose now: one framed entry.
  payload next() const noexcept { return {frame_, 1}; }

  /// What became of `next()`, as the replica told it.
  void on_answer(answer const& what) {
    if (!waits()) return;
    switch (what.what) {
      case outcome::refused:
      case outcome::superseded:
      case outcome::pending: return;  // in no log: the same again
      case outcome::unknown: return no_answer();
      case outcome::response_too_large:
        return step_ == step::request ? end(state::response_too_large) : void();
      case outcome::response: break;
    }
    auto const said = machine::read_response(what.response);
    if (said) hear(*said);
  }
  /// `next()` was proposed, and nobody will say what became of it: a node died, or took too long.
  void no_answer() noexcept { perhaps_ = perhaps_ || step_ == step::request; }

  /// Ends the command: `not_done`, or `unknown` where it may have been executed or may yet be.
  void give_up() noexcept {
    if (!waits()) return;
    end(perhaps_ ? state::unknown : state::not_done);
  }

 private:
  enum class step : std::uint8_t { close, open, request };

  void end(state how) noexcept {
    state_ = how;
    // Late copies of the command must not be executed behind the next one: its session is closed.
    if (how == state::unknown) {
      step_ = step::close;
    }
  }

  void hear(machine::session_response const& said) {
    using machine::session_status;
    switch (step_) {
      case step::close: step_ = step::open; return build_step();
      case step::open:
        if (said.status != session_status::ok) return;  // as many are open as may: later
        session_ = machine::session_client{said.session, 1};
        step_ = step::request;
        return build_request();
      case step::request: break;
    }
    if (said.status == session_status::no_session) {
      step_ = step::open;
      return perhaps_ ? end(state::unknown) : build_step();
    }
    if (!asked_.on_response(said)) return;
    session_ = asked_;
    response_.assign(said.response.begin(), said.response.end());
    end(said.status == session_status::ok ? state::done : state::response_too_large);
  }

  void build_step() {
    using namespace machine;
    std::byte bytes[32];
    auto const size = step_ == step::close
                          ? encode_command(session_close{session_.session()}, bytes)
                          : encode_command(session_open{timeout_}, bytes);
    frame({bytes, size.value()});
  }
  void build_request() {
    std::vector<std::byte> bytes(command_.size() + 64);
    asked_ = session_;  // a command that is never executed takes no number
    auto const built = asked_.request(command_, bytes);
    frame({bytes.data(), built.value().size});
  }
  void frame(std::span<std::byte const> entry) {
    frame_.resize(framed_bytes(entry.size()));
    frame_entry(entry, frame_.data());
  }

  duration timeout_;
  machine::session_client session_;
  machine::session_client asked_;  // the session once this command is answered
  std::vector<std::byte> command_;
  std::vector<std::byte> frame_;
  std::vector<std::byte> response_;
  step step_ = step::open;
  state state_ = state::not_done;
  bool perhaps_ = false;  // an attempt may be in the log
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
