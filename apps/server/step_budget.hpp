// SPDX-License-Identifier: BSL-1.0
// Bounds the work of one log entry without reading a clock.
#pragma once

#include <cstdint>

namespace synod_server {

inline constexpr char const* out_of_steps =
    "LIMIT not executed: it takes more steps than --script-steps allows";
inline constexpr char const* out_of_script_memory =
    "LIMIT not executed: it takes more memory than --script-memory-mib allows";
inline constexpr char const* nested_too_deeply =
    "LIMIT not executed: a pattern or response is nested more than 200 levels deep";
inline constexpr char const* response_too_long =
    "LIMIT not executed: the response would be longer than 1 MiB";
inline constexpr char const* response_beyond_option =
    "LIMIT not executed: the response would be longer than --max-response-mib allows";

inline constexpr int max_nesting = 200;

/// A step is about one Lua instruction. What is charged decides the outcome of logged entries, so
/// changing any cost needs a new protocol version.
class step_budget {
 public:
  static constexpr std::uint64_t bytes_per_step = 32;  ///< copied or compared

  explicit step_budget(std::uint64_t steps, bool is_protocol_9 = false) noexcept
      : left_(steps), is_protocol_9_(is_protocol_9) {}

  bool is_protocol_9() const noexcept { return is_protocol_9_; }

  /// Returns false once any limit was hit.
  bool charge(std::uint64_t steps) noexcept {
    if (steps > left_) fail(out_of_steps);
    left_ -= steps > left_ ? left_ : steps;
    return error_ == nullptr;
  }
  /// The entry will be rolled back. The first error counts.
  void fail(char const* error) noexcept {
    if (error_ == nullptr) error_ = error;
  }
  char const* error() const noexcept { return error_; }

 private:
  std::uint64_t left_;
  bool is_protocol_9_;
  char const* error_ = nullptr;
};

}  // namespace synod_server
