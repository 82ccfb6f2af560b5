// SPDX-License-Identifier: BSL-1.0
// Responses that are too long for a message between nodes. Every replica computes them, so the
// client's node takes its own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace synod_server {

/// What the state machine responds instead.
inline constexpr std::string_view long_response_mark = "&";

/// Not part of the replicated state. Copies share their receivers. For the node's loop.
class long_responses {
 public:
  using receiver = std::function<void(std::string)>;

  /// `then` may be called while the result exists.
  [[nodiscard]] std::shared_ptr<void> expect(std::uint64_t batch, receiver then) const {
    (*receivers_)[batch] = std::move(then);
    return {nullptr, [all = receivers_, batch](void*) { all->erase(batch); }};
  }
  void deliver(std::uint64_t batch, std::string response) const {
    if (auto const found = receivers_->extract(batch)) found.mapped()(std::move(response));
  }

  friend bool operator==(long_responses const&, long_responses const&) noexcept { return true; }

 private:
  using table = std::unordered_map<std::uint64_t, receiver>;
  std::shared_ptr<table> receivers_ = std::make_shared<table>();
};

}  // namespace synod_server
