// SPDX-License-Identifier: BSL-1.0
// Messages written by hand: positions read {index, term}.
#pragma once

#include <cstdint>

#include "synod/raft/detail/print.hpp"
#include "synod/raft/message.hpp"

namespace synod::test {

struct at {
  std::uint64_t index;
  std::uint64_t in;
  operator log_position() const { return {{index}, {in}}; }
};

inline raft::message asks_for_vote(std::uint64_t term, log_position last) {
  raft::message f;
  f.type = raft::message_type::vote;
  f.term = {term};
  f.position = last;
  return f;
}
inline raft::message votes(std::uint64_t term, bool yes) {
  raft::message f;
  f.type = raft::message_type::vote_reply;
  f.term = {term};
  f.yes = yes;
  return f;
}
/// `count` payload entries of term `of` after `before`, from a leader that has committed `commit`.
inline raft::message appends(std::uint64_t term, log_position before, std::uint64_t of,
                             std::uint32_t count, std::uint64_t commit = 1) {
  raft::message f;
  f.type = raft::message_type::append;
  f.term = {term};
  f.position = before;
  f.entry_term = {of};
  f.count = count;
  f.commit = {commit};
  return f;
}
/// Nothing but what it has committed.
inline raft::message shows_itself(std::uint64_t term, log_position before,
                                  std::uint64_t commit = 1) {
  return appends(term, before, 0, 0, commit);
}
inline raft::message acknowledges(std::uint64_t term, std::uint64_t index) {
  raft::message f;
  f.type = raft::message_type::append_reply;
  f.term = {term};
  f.yes = true;
  f.position = {{index}, {}};
  return f;
}
/// The answer to an append after `probed`: the logs agree at `hint` at the latest.
inline raft::message rejects(std::uint64_t term, std::uint64_t probed, log_position hint) {
  raft::message f;
  f.type = raft::message_type::append_reply;
  f.term = {term};
  f.position = hint;
  f.number = probed;
  return f;
}

inline raft::message asks_for_pre_vote(std::uint64_t term, log_position last) {
  raft::message f = asks_for_vote(term, last);
  f.type = raft::message_type::pre_vote;
  return f;
}
inline raft::message pre_votes(std::uint64_t term, bool yes) {
  raft::message f = votes(term, yes);
  f.type = raft::message_type::pre_vote_reply;
  return f;
}
inline raft::message asks_to_confirm(std::uint64_t term, std::uint64_t round) {
  raft::message f;
  f.type = raft::message_type::confirm;
  f.term = {term};
  f.number = round;
  return f;
}
inline raft::message confirms(std::uint64_t term, std::uint64_t round) {
  raft::message f = asks_to_confirm(term, round);
  f.type = raft::message_type::confirm_reply;
  return f;
}
/// `count` bytes from `offset` on of a snapshot of `total`.
inline raft::message brings(std::uint64_t term, log_position of, std::uint64_t offset,
                            std::uint32_t count, std::uint64_t total, membership const& who) {
  raft::message f;
  f.type = raft::message_type::snapshot;
  f.term = {term};
  f.position = of;
  f.number = offset;
  f.count = count;
  f.total = total;
  f.who = who;
  return f;
}
inline raft::message expects(std::uint64_t term, log_position of, std::uint64_t offset) {
  raft::message f;
  f.type = raft::message_type::snapshot_reply;
  f.term = {term};
  f.position = of;
  f.number = offset;
  return f;
}

}  // namespace synod::test
