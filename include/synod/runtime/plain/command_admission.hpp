// SPDX-License-Identifier: BSL-1.0
// Keeps a plain service's commands out of the log at the quota, the disk reserve and the session
// limit. Whatever reaches the log is applied by every replica, whatever its own limits are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/group_space.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Group` is a `hosted_group`. The references outlive this object, and so do `types`.
template <class Group>
class command_admission final : synod::detail::command_gate {
 public:
  command_admission(Group& group, group_space<Group>& space, outstanding_calls& calls,
                    std::span<detail::call_type const> types, std::uint32_t max_sessions) noexcept
      : group_(group), space_(space), calls_(calls), max_sessions_(max_sessions), types_(types) {}
  command_admission(command_admission const&) = delete;
  command_admission& operator=(command_admission const&) = delete;
  ~command_admission() { calls_.set_gate(nullptr); }

  /// After each turn. This node's own calls are checked only near a limit or under the alarm.
  void serve() noexcept {
    calls_.set_gate(group_.has_alarm || space_.is_tight(group_) ? this : nullptr);
  }

  /// `filter_proposal` for a remote client.
  payload admit_remote(ticket id, payload entries, auto const& respond) {
    if (!exceeds_sessions(entries)) {
      return space_.admit(group_, id, entries, allowed_command{*this}, respond,
                          calls_.command_bytes());
    }
    ++session_rejections_;
    reject_entry(0, {}, machine::session_status::too_many_sessions, respond);
    return {};
  }
  payload pace(ticket id, payload entries, flow_id flow, auto const& respond) {
    if (group_.disk && !space_.may_grow(group_, entries.bytes.size()))
      return ask_database(id, entries, flow, respond);
    if (group_.disk) group_.disk->forget_verdicts();
    return space_.pace(group_, id, entries, flow, allowed_command{*this}, respond);
  }

  limit_metrics metrics() const noexcept {
    limit_metrics all = space_.metrics();
    all.sessions = sessions().open_sessions();
    all.session_rejections = session_rejections_;
    return all;
  }

 private:
  struct allowed_command {
    command_admission const& self;
    bool operator()(std::span<std::byte const> command) const { return self.is_allowed(command); }
  };

  auto const& sessions() const noexcept { return group_.replica().machine(); }
  call_status admit(delivery how, std::span<std::byte const> bytes) override {
    if (group_.has_alarm && (!is_entry(how) || machine::detail::reaches_machine(bytes)))
      return call_status::diverged;
    bool const grows = is_entry(how)
                           ? growing_request(bytes, sessions(), allowed_command{*this}).has_value()
                           : !is_allowed(bytes);
    return grows ? space_.decide(group_, calls_.command_bytes()) : call_status::done;
  }
  bool is_allowed(std::span<std::byte const> command) const {
    return synod::detail::is_allowed_when_full(types_, command, space_.has_reserve()) ||
           sessions().inner().allows_when_full(command);
  }
  /// Commands with a hook have passed so far, because only the database's thread can run it.
  payload ask_database(ticket id, payload entries, flow_id flow, auto const& respond) {
    auto const lacks_hook = [&](std::span<std::byte const> command) {
      return synod::detail::is_allowed_when_full(types_, command, space_.has_reserve()) ||
             !is_allowed(command);
    };
    std::vector<std::span<std::byte const>> commands;
    for (payload_reader each{entries}; !each.done();) {
      if (auto const request = growing_request(each.next(), sessions(), lacks_hook))
        commands.push_back(request->command);
    }
    if (commands.empty()) return entries;
    if (!group_.disk->judge(commands))
      return respond(refused(flow.is_paced() ? refusal::overloaded : refusal::full)), payload{};
    auto const may_pass = [&](std::span<std::byte const> command) {
      return lacks_hook(command) || group_.disk->take_verdict(command);
    };
    space_.on_answer(id);  // or its bytes would count twice
    // A verdict that is not needed must not serve a later call.
    for (auto const each : commands) group_.disk->take_verdict(each);
    return space_.admit(group_, id, entries, may_pass, respond);
  }
  /// A client without a session has nothing to send with its `session_open`.
  bool exceeds_sessions(payload entries) const noexcept {
    return entries.entries == 1 && sessions().open_sessions() >= max_sessions_ &&
           has_verb(payload_reader{entries}.next(), machine::session_verb::open);
  }

  Group& group_;
  group_space<Group>& space_;
  outstanding_calls& calls_;
  std::uint32_t max_sessions_;
  std::span<synod::detail::call_type const> types_;
  std::uint64_t session_rejections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
