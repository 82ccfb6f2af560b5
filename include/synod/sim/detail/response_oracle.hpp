// SPDX-License-Identifier: BSL-1.0
// O-RESP: clients receive the responses of a model that executes the committed log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/sim/detail/typed_model.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The model sees the same index, session and time as the nodes, so this works for timed machines
/// and needs no search. A response must be one that the model gave while the request was in flight.
template <class Model>
class response_oracle {
  using bytes = std::vector<std::byte>;

 public:
  /// `sent` is the query, or the log entry that was proposed for `call`.
  void requested(ticket id, sim_call const& call, std::span<std::byte const> sent) {
    open_.push_back({id, call, {sent.begin(), sent.end()}, {}});
    if (call.is_question) allow(open_.back(), model_.query(sent, buffer_));
  }
  /// Called once for each committed command, in log order.
  void applied(log_index index, std::span<std::byte const> entry) {
    std::size_t const size = model_.apply(index, entry, buffer_);
    for (request& one : open_) {
      if (!one.call.is_question && std::ranges::equal(one.sent, entry)) allow(one, size);
    }
    for (request& one : open_) {
      if (one.call.is_question) allow(one, model_.query(one.sent, buffer_));
    }
  }
  void answered(ticket id, answer const& what) {
    auto const one = std::ranges::find(open_, id, &request::id);
    if (one == open_.end() || !violation_.empty()) return;
    if (what.what != outcome::response && what.what != outcome::pending) return;
    std::optional<bytes> received;
    if (what.what == outcome::response)
      received.emplace(what.response.begin(), what.response.end());
    if (std::ranges::find(one->allowed, received) != one->allowed.end()) return;
    violation_ = "a client received " + text(one->call, received);
    for (auto const& each : one->allowed) violation_ += "\n  the model: " + text(one->call, each);
  }
  void closed(ticket id) {
    std::erase_if(open_, [id](request const& one) { return one.id == id; });
  }

  /// The first mismatch; empty if there was none.
  std::string const& violation() const noexcept { return violation_; }

 private:
  struct request {
    ticket id;
    sim_call call;
    bytes sent;
    std::vector<std::optional<bytes>> allowed;  // nullopt: the query blocks
  };

  void allow(request& one, std::size_t size) const {
    std::optional<bytes> response;
    if (size != no_answer_yet) {
      if (size > buffer_.size()) return;
      response.emplace(buffer_.data(), buffer_.data() + size);
    }
    if (one.allowed.empty() || one.allowed.back() != response) {
      one.allowed.push_back(std::move(response));
    }
  }
  static std::string text(sim_call const& call, std::optional<bytes> const& response) {
    if (!response) return text_of_call<Model>(call.bytes) + " -> not yet";
    std::span<std::byte const> inner = *response;
    if (!call.is_question) {
      if (auto const said = machine::read_response(inner)) inner = said->response;
    }
    return text_of_call<Model>(call.bytes, bytes(inner.begin(), inner.end()));
  }

  machine::sessions<typed_machine<Model>> model_;
  bytes buffer_ = bytes(model_.max_response_bytes() + sim_response_bytes);
  std::vector<request> open_;
  std::string violation_;
};

}  // namespace synod::inline SYNOD_ABI::detail
