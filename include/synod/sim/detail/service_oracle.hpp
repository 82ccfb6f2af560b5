// SPDX-License-Identifier: BSL-1.0
// Compares the responses of a simulated service with those of one machine that executes its log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/detail/outstanding_call.hpp"
#include "synod/sim/detail/disk_testing.hpp"
#include "synod/sim/detail/node_disk.hpp"
#include "synod/sim/detail/node_world.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// A response must be one that the model gave while the call was in flight.
class service_oracle final : public reply_handler {
 public:
  using invariant = std::function<std::string(runtime::any_machine const&)>;

  service_oracle(world& sim, machine_subject const& subject, runtime::any_machine model,
                 invariant broken)
      : sim_(sim),
        subject_(subject),
        broken_(std::move(broken)),
        model_(machine::sessions<runtime::any_machine>::make({}, std::move(model)).value()) {}

  log_index applied() const noexcept { return applied_; }
  runtime::any_machine const& model() const noexcept { return model_.inner(); }

  ticket begin(sim_call const& call) {
    open_call& added = open_[++tickets_] = {call, {}};
    if (call.is_question) allow(added, model_.query(call.bytes, buffer_));
    return {tickets_};
  }

  /// A node has applied its log up to there.
  void catch_up(node_disk const& log, log_index upto) {
    while (applied_ < upto) {
      applied_ = next(applied_);
      entry_run const run = *log.run_at(applied_);
      if (run.kind != entry_kind::payload) continue;
      apply(payload_reader{*log.read({{applied_, run.first.ballot}, applied_, run.kind})}.next());
    }
  }

  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const> answer) noexcept override {
    if (status != call_status::done) return void(open_.erase(call.id.value));
    // A node answers before it tells its store what it has applied.
    sim_.after({}, [this, id = call.id, found = std::vector(answer.begin(), answer.end())] {
      judge(open_.extract(id.value).mapped(), found);
    });
  }

 private:
  struct open_call {
    sim_call call;
    std::vector<std::vector<std::byte>> allowed;
  };

  void allow(open_call& one, std::size_t size) {
    if (size <= buffer_.size())
      one.allowed.push_back(subject_.canonical_response(one.call, std::span{buffer_}.first(size)));
  }

  void apply(std::span<std::byte const> entry) {
    std::size_t const size = model_.apply(applied_, entry, buffer_);
    finish_entry(model());
    if (model_.halted().code != errc::ok) return sim_.fail(model_.halted().what);
    if (auto const request = machine::detail::request_in(entry)) {
      auto const command = subject_.canonical_call(request->command);
      auto const said = machine::read_response(std::span{buffer_}.first(size))->response;
      for (auto& [id, one] : open_) {
        if (one.call.bytes == command)
          one.allowed.push_back(subject_.canonical_response(one.call, said));
      }
    }
    for (auto& [id, one] : open_) {
      if (one.call.is_question) allow(one, model_.query(one.call.bytes, buffer_));
    }
    if (std::string const what = broken_(model()); !what.empty())
      sim_.fail("after entry " + std::to_string(applied_.value) + ": " + what);
  }

  void judge(open_call const& one, std::vector<std::byte> const& received) {
    auto const found = subject_.canonical_response(one.call, received);
    sim_.count(one.call.is_question ? "queries" : "commands");
    if (std::ranges::find(one.allowed, found) != one.allowed.end()) return;
    std::string text = "a client received " + subject_.text(one.call, found);
    if (!one.allowed.empty()) text += ", not " + subject_.text(one.call, one.allowed.front());
    sim_.fail(text);
  }

  world& sim_;
  machine_subject const& subject_;
  invariant broken_;
  machine::sessions<runtime::any_machine> model_;
  log_index applied_;
  std::vector<std::byte> buffer_ = std::vector<std::byte>(std::size_t{1} << 20);
  std::map<std::uint64_t, open_call> open_;
  std::uint64_t tickets_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
