// SPDX-License-Identifier: BSL-1.0
// Checks that a message policy keeps every field that a protocol uses, at its full width.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Paxos and Zab use more fields in their elections than Raft does.
enum class used_by : std::uint8_t { any_protocol, raft };

/// Converts to true if the policy has passed. Otherwise it names the first loss.
struct [[nodiscard]] message_report {
  message_type type = message_type::vote;
  char const* lost = nullptr;

  explicit operator bool() const noexcept { return lost == nullptr; }

  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, message_report const& report) {
    if (report) return out << "the message policy keeps every field", out;
    return out << "the message policy loses " << report.lost << " of " << name_of(report.type), out;
  }
};

}  // namespace synod::inline SYNOD_ABI::raft

namespace synod::inline SYNOD_ABI::detail {

/// Clears the fields that a message of this type does not use; see the table in message.hpp.
template <std::size_t N>
raft::basic_message<N> without_unused_fields(raft::basic_message<N> const& all,
                                             raft::used_by protocols) noexcept {
  using enum raft::message_type;
  auto const is = [&](auto... types) { return ((all.type == types) || ...); };
  bool const is_any = protocols == raft::used_by::any_protocol;
  if (is(append) || (is_any && is(vote_reply))) return all;
  bool const is_other_election = is_any && is(vote, pre_vote);
  raft::basic_message<N> used;
  used.type = all.type;
  used.term = all.term;
  if (is(vote_reply, pre_vote_reply, append_reply) || is_other_election) used.yes = all.yes;
  if (is(snapshot)) used.count = all.count;
  if (!is(confirm, confirm_reply, timeout_now, read_index)) used.position = all.position;
  if (!is(pre_vote, pre_vote_reply, vote_reply, timeout_now) || is_other_election)
    used.number = all.number;
  if (is(append_reply, snapshot) || (is_any && is(pre_vote))) used.total = all.total;
  if (is(snapshot) || is_other_election) used.who = all.who;
  return used;
}

/// The two together have every flag of a member, and the most members.
template <std::size_t N>
basic_membership<N> sample_members(bool is_joint) noexcept {
  basic_membership<N> who;
  who.auto_leave = is_joint;
  for (std::uint64_t i = 0; i < N; ++i)
    who.members.push_back(
        {.node = {0xfedcba9876543210 + i}, .incoming = true, .outgoing = is_joint});
  who.members[0].witness = true;
  who.members[1] = {.node = who.members[1].node, .learner = true, .joining = !is_joint};
  who.members[2].learner_next = true;
  who.members[2].incoming = who.members[2].retiring = !is_joint;
  return who;
}

/// All numbers differ, and are nearly as large as a core accepts. `variant` is from 0 to 3.
template <std::size_t N>
raft::basic_message<N> sample_message(raft::message_type type, int variant) noexcept {
  constexpr std::uint64_t large = 0x0fedcba987654321;
  constexpr entry_kind kinds[] = {entry_kind::payload, entry_kind::no_op, entry_kind::configuration,
                                  entry_kind::configuration};
  bool const is_chunk = type == raft::message_type::snapshot;
  raft::basic_message<N> all;
  all.type = type;
  all.yes = variant % 2 == 1;
  all.kind = kinds[variant];
  all.count = variant == 0 || is_chunk ? 0xfedcba98 : 1;
  all.position = {{large + 1}, {large + 2}};
  all.entry_term = {large + 3};
  all.term = {large + 4};
  all.commit = {large + 5};
  all.number = is_chunk ? large - all.count : ~large;
  all.total = is_chunk ? large + 6 : ~large - 1;
  if (variant >= 2 || is_chunk) all.who = sample_members<N>(all.yes);
  return all;
}

template <std::size_t N>
char const* first_lost_field(raft::basic_message<N> const& sent,
                             raft::basic_message<N> const& read) noexcept {
  auto const& [type, yes, kind, count, term, position, entry_term, commit, number, total, who] =
      sent;
  if (read.type != type) return "`type`";
  if (read.yes != yes) return "`yes`";
  if (read.kind != kind) return "`kind`";
  if (read.count != count) return "`count`";
  if (read.term != term) return "`term`";
  if (read.position.index != position.index) return "`position.index`";
  if (read.position.ballot != position.ballot) return "`position.ballot`";
  if (read.entry_term != entry_term) return "`entry_term`";
  if (read.commit != commit) return "`commit`";
  if (read.number != number) return "`number`";
  if (read.total != total) return "`total`";
  if (read.who && who && read.who->auto_leave != who->auto_leave) return "`who->auto_leave`";
  return read.who != who ? "`who`" : nullptr;
}

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::raft {

/// Passes samples of each message type through `Policy::make` and `Policy::read`. `N` is the
/// core's `max_members`.
template <class Policy, std::size_t N = max_group_size>
message_report check_messages(used_by protocols = used_by::any_protocol) {
  for (int number = 0; number <= static_cast<int>(message_type::read_index); ++number) {
    auto const type = static_cast<message_type>(number);
    for (int const variant : {0, 1, 2, 3}) {
      auto const sent =
          detail::without_unused_fields(detail::sample_message<N>(type, variant), protocols);
      typename Policy::message const made = Policy::make(sent);
      auto const& read = Policy::read(made);
      char const* const lost = read ? detail::first_lost_field<N>(sent, *read) : "all";
      if (lost != nullptr) return {type, lost};
    }
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI::raft

#include "synod/base/detail/restore_macros.inc"
