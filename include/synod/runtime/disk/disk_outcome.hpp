// SPDX-License-Identifier: BSL-1.0
// What an entry or a query has done in the database's thread, for the event loop to replay.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/replica/detail/wake_scopes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct listed_limit {
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t minimum = 0;
  std::uint64_t maximum = 0;

  friend bool operator==(listed_limit const&, listed_limit const&) = default;
};

/// A call of a `wake_sink`, with copies of its keys.
struct wake_call {
  enum class verb : std::uint8_t { wake, wait_on, wait_on_range };

  struct owned_key {
    explicit owned_key(wake_key from) : number(from.value) {
      if (from.text != nullptr) text.emplace(from.text, static_cast<std::size_t>(from.value));
    }
    wake_key view() const noexcept { return text ? wake_key{*text} : wake_key{number}; }

    std::optional<std::string> text;
    std::uint64_t number;
  };

  void replay(detail::wake_sink& to) const noexcept {
    if (what == verb::wake) return to.wake(space.view(), key.view());
    if (what == verb::wait_on) return to.wait_on(space.view(), key.view());
    to.wait_on_range(space.view(), key.view(), end.view());
  }

  verb what;
  owned_key space;
  owned_key key;
  owned_key end;
};

struct disk_outcome {
  log_index index;                  ///< of the state afterwards
  std::size_t size = 0;             ///< of the machine's response
  std::vector<std::byte> response;  ///< empty if it did not fit
  std::vector<wake_call> wakes;
  duration took;
  std::optional<instant> deadline;
  std::optional<std::vector<listed_limit>> limits;  ///< if the machine has changed them
  bool needs_snapshot = false;
  std::shared_ptr<disk_view> view;

  void record_response(std::span<std::byte const> buffer, std::size_t bytes) {
    size = bytes;
    if (bytes <= buffer.size()) response.assign(buffer.data(), buffer.data() + bytes);
  }
  std::size_t replay_response(std::span<std::byte> out) const noexcept {
    if (size <= out.size()) std::ranges::copy(response, out.begin());
    return size;
  }
  void replay_wakes() const noexcept {
    if (detail::current_wake_sink == nullptr) return;
    for (wake_call const& each : wakes) each.replay(*detail::current_wake_sink);
  }
};

class wake_recorder final : public detail::wake_scope {
 public:
  explicit wake_recorder(disk_outcome& into) noexcept : calls_(into.wakes) {}

  void wake(wake_key space, wake_key key) noexcept override {
    add(wake_call::verb::wake, space, key, 0U);
  }
  void wait_on(wake_key space, wake_key key) noexcept override {
    add(wake_call::verb::wait_on, space, key, 0U);
  }
  void wait_on_range(wake_key space, wake_key first, wake_key end) noexcept override {
    add(wake_call::verb::wait_on_range, space, first, end);
  }

 private:
  void add(wake_call::verb what, wake_key space, wake_key key, wake_key end) {
    using owned = wake_call::owned_key;
    calls_.push_back({what, owned{space}, owned{key}, owned{end}});
  }

  std::vector<wake_call>& calls_;
};

/// What the event loop's copy of a machine has in place of the database.
struct disk_replay {
  std::deque<disk_outcome> entries;   ///< from the next one with a payload on
  std::optional<disk_outcome> query;  ///< for the next `query`
  std::shared_ptr<disk_view> view;    ///< for the next `freeze`
  bool is_starting_full = false;      ///< that view is for a snapshot, not for a state check
};

}  // namespace synod::inline SYNOD_ABI::runtime
