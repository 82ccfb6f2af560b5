// SPDX-License-Identifier: BSL-1.0
// Keeps commands out of the log at the quota, the disk reserve and the session limit.
//
// Whatever reaches the log is applied by every replica, whatever its own limits are.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/node/detail/proposal_filter.hpp"
#include "synod/node/detail/space_guard.hpp"
#include "synod/replica/answer.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/outstanding_calls.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `Member` is a `cluster_member`. It, the guard and the calls outlive this object.
template <class Member>
class command_admission final : synod::detail::command_gate {
 public:
  command_admission(Member const& node, space_guard<Member> const& space, outstanding_calls& calls,
                    std::uint32_t max_sessions) noexcept
      : node_(node), space_(space), calls_(calls), max_sessions_(max_sessions) {}
  command_admission(command_admission const&) = delete;
  command_admission& operator=(command_admission const&) = delete;
  ~command_admission() { calls_.set_gate(nullptr); }

  void set_call_types(std::span<synod::detail::call_type const> types) noexcept { types_ = types; }
  /// After `space_guard::serve`. This node's own calls are checked only near a limit.
  void serve() noexcept { calls_.set_gate(space_.is_tight() ? this : nullptr); }

  /// `filter_proposal` for a remote client.
  payload admit_remote(ticket id, payload entries, bool is_legacy, auto const& respond) {
    if (exceeds_sessions(entries)) {
      ++session_rejections_;
      reject_entry(0, {}, machine::session_status::too_many_sessions, respond);
      return {};
    }
    if (!space_.is_tight()) return entries;
    payload const admitted = filter_proposal(
        entries, node_->machine(), allowed_command{*this},
        [this](std::size_t bytes) { return decide(bytes); }, respond, is_legacy);
    if (admitted.entries != 0) remote_[id.value] += admitted.bytes.size();
    remote_bytes_ += admitted.bytes.size();
    return admitted;
  }
  /// For every answer of the member.
  void on_answer(ticket id) noexcept {
    if (remote_.empty()) return;
    if (auto const found = remote_.extract(id.value)) remote_bytes_ -= found.mapped();
  }

  limit_metrics metrics() const noexcept {
    limit_metrics all = space_.metrics();
    all.quota_rejections = quota_rejections_;
    all.disk_rejections = disk_rejections_;
    all.sessions = node_->machine().open_sessions();
    all.session_rejections = session_rejections_;
    return all;
  }

 private:
  struct allowed_command {
    command_admission const& self;
    bool operator()(std::span<std::byte const> command) const { return self.is_allowed(command); }
  };

  call_status admit(delivery how, std::span<std::byte const> bytes) override {
    if (!node_.is_running()) return call_status::done;
    bool const grows =
        is_entry(how) ? growing_request(bytes, node_->machine(), allowed_command{*this}).has_value()
                      : !is_allowed(bytes);
    return grows ? decide(0) : call_status::done;
  }
  call_status decide(std::uint64_t more_in_flight) noexcept {
    call_status const status =
        space_.verdict(calls_.command_bytes() + remote_bytes_ + more_in_flight);
    quota_rejections_ += status == call_status::over_quota ? 1 : 0;
    disk_rejections_ += status == call_status::disk_full ? 1 : 0;
    return status;
  }

  bool is_allowed(std::span<std::byte const> command) const {
    if constexpr (requires { node_->machine().inner().allowed_when_full(command); }) {
      return node_->machine().inner().allowed_when_full(command);
    } else {
      return synod::detail::is_allowed_when_full(types_, command);
    }
  }
  /// A client without a session has nothing to send with its `session_open`.
  bool exceeds_sessions(payload entries) const noexcept {
    return entries.entries == 1 && node_->machine().open_sessions() >= max_sessions_ &&
           has_verb(payload_reader{entries}.next(), machine::session_verb::open);
  }

  Member const& node_;
  space_guard<Member> const& space_;
  outstanding_calls& calls_;
  std::uint32_t max_sessions_;
  std::span<synod::detail::call_type const> types_;
  std::map<std::uint64_t, std::uint64_t> remote_;  // bytes in flight by ticket, only near a limit
  std::uint64_t remote_bytes_ = 0;
  std::uint64_t quota_rejections_ = 0;
  std::uint64_t disk_rejections_ = 0;
  std::uint64_t session_rejections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
