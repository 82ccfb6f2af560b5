// SPDX-License-Identifier: BSL-1.0
// A node's copy of the `member_table`: whose messages count, and whether this node takes part.
//
// Nodes pass the table on ahead of their consensus messages. So a node knows the holder of an ID
// before it has a configuration that gives this holder a vote, and before it hears from the holder.
#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/raft/message.hpp"
#include "synod/replica/detail/logged_commands.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/plain/history_claim.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "synod/runtime/plain/member_table.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class member_registry {
 public:
  /// The log outlives this object.
  member_registry(node_id self, any_log& log) noexcept : self_(self), log_(log) {}

  /// Call it before recovery. `is_supported`: this node's core uses the table.
  error open(bool is_supported, adapters::peer_address const& own = {}) {
    // A wildcard says nothing about the listed address.
    if (own.port != 0 && own.host != "0.0.0.0" && own.host != "::") address_ = hash_of(own);
    is_supported_ = is_supported;
    is_empty_ = members_in(log_).empty();
    auto const noted = log_.note(synod::detail::members_note);
    if (noted && !adopt(*noted)) return {errc::corrupt, "the stored members are unreadable", 0};
    update();
    return {};
  }

  member_table const& table() const noexcept { return table_; }
  std::string const& text() const noexcept { return text_; }
  /// Increases whenever `text` or `add_to` has something new.
  std::uint64_t changes() const noexcept { return changes_; }
  /// Whether the ID is this disk's, or may be because no table applies to it.
  bool takes_part() const noexcept { return takes_part_; }
  /// Whether the ID was this disk's, and is now another's.
  bool is_superseded() const noexcept {
    member_record const* const own = table_.find(self_);
    return own != nullptr && own->disk && own->disk != log_.incarnation() && !is_empty_;
  }
  std::uint64_t generation() const noexcept {
    member_record const* const own = table_.find(self_);
    return own != nullptr && own->disk == log_.incarnation() ? own->generation : 0;
  }
  /// Whether the log has admitted this node, which has no entries yet.
  bool is_new_holder() const noexcept { return is_empty_ && generation() != 0; }
  bool may_campaign(log_position configuration) const noexcept {
    member_record const* const own = table_.find(self_);
    return takes_part_ && (own == nullptr || own->is_meant_by(configuration));
  }
  bool is_applicant(node_id node) const {
    auto const found = peers_.find(node);
    return found != peers_.end() && found->second.applies_for != 0;
  }
  /// The disk that the peer's ID belongs to, if any.
  std::optional<disk_sighting> owner_of(node_id peer) const {
    member_record const* const record = table_.find(peer);
    auto const disk = record != nullptr ? record->disk : noted_incarnation(log_, peer);
    if (!disk) return std::nullopt;
    return disk_sighting{*disk, record != nullptr ? record->generation : 0};
  }

  // --- events ---

  /// The note is written before any snapshot that replaces this entry.
  void applied(std::span<std::byte const> command) {
    if (!command.empty() && command.front() == member_table_verb)
      merge({reinterpret_cast<char const*>(command.data()) + 1, command.size() - 1});
  }
  /// A database resumes after entries whose table may not have reached the note.
  void resume_at(log_index index) {
    synod::detail::for_each_logged_command(log_, log_.base().index, index,
                                           [this](auto command) { applied(command); });
  }
  void connected(adapters::peer_identity const& peer) { peers_[peer.node] = {peer.incarnation}; }
  void disconnected(node_id peer) { peers_.erase(peer); }
  void add_to(history_claim& claim) const {
    claim.applies_for = applies_for_;
    if (!is_empty_ && applies_for_ != application::existing) claim.applies_at = address_;
  }
  /// Every claim on an open link, whichever history it is from.
  void note(node_id from, history_claim const& claim) {
    auto const found = peers_.find(from);
    if (found == peers_.end()) return;
    found->second.applies_for = claim.applies_for;
    found->second.applies_at = claim.applies_at;
    found->second.logs_no_members = claim.logs_no_members;
  }
  /// A table of this node's history.
  void merge(std::string_view text) {
    if (!is_supported_ || text.empty() || text == text_) return;
    std::uint64_t const before = changes_;
    if (!adopt(text) || changes_ == before) return;
    log_.put_note(synod::detail::members_note, text_);
    update();
  }

  /// Whether the replica may handle this consensus message.
  bool accepts(node_id from, auto const& message, auto const& core) {
    if (is_empty_ && !accepts_while_empty(from)) return false;
    member_record const* const record = table_.find(from);
    if (record == nullptr) return true;
    auto const link = peers_.find(from);
    if (link == peers_.end() || record->disk != link->second.disk) return false;
    // An older configuration means an earlier holder, for which this one must not be counted.
    auto const& group = core.members();
    if (!raft::is_reply(message.type) || record->is_meant_by(group.at)) return true;
    group_member const* const member = group.who.find(from);
    return core.leadership().leads && (member == nullptr || !member->votes());
  }

  /// On a leader that has applied an entry of its term. Returns a framed entry; usually none.
  std::vector<std::byte> lead(node_list const& listed,
                              synod::detail::wide_configuration const& group, log_position commit,
                              instant now, duration retry) {
    if (group.at.index > commit.index || (proposed_after_ == changes_ && now < retry_at_))
      return {};
    applications_.clear();
    if (applies_for_ != 0) applications_.push_back({self_, log_.incarnation(), applies_for_});
    for (auto const& [node, each] : peers_) {
      if (each.applies_for == 0) continue;
      // The directory of a removed node must not take its ID from a node that is listed elsewhere.
      adapters::peer_location const* const entry = find_node(listed, node);
      if (each.applies_at != 0 && entry != nullptr && each.applies_at != hash_of(entry->at))
        continue;
      applications_.push_back({node, each.disk, each.applies_for});
    }
    if (applications_.empty() && table_.is_settled(listed, group.who)) return {};
    auto const next = next_table(table_, listed, group.who, applications_, commit);
    if (!next) return {};
    proposed_after_ = changes_;
    retry_at_ = now + retry;
    return framed_table(*next);
  }

 private:
  struct peer_state {
    std::uint64_t disk = 0;
    std::uint64_t applies_for = 0;
    bool logs_no_members = false;
    std::uint64_t applies_at = 0;
  };

  static std::uint64_t hash_of(adapters::peer_address const& at) {
    return xxh3::hash(to_text(at), 0) | 1;
  }

  /// False if the text is unreadable.
  bool adopt(std::string_view text) {
    auto read = parse_table(text);
    if (read && read->is_newer_than(table_)) {
      table_ = std::move(*read);
      text_ = text;
      ++changes_;
    }
    return read.has_value();
  }
  bool accepts_while_empty(node_id from) {
    is_empty_ = log_.base().index == log_index{} && !log_.run_at({1});
    if (!is_empty_) update();
    if (!is_empty_ || !is_supported_ || table_.find(self_) != nullptr) return true;
    auto const link = peers_.find(from);
    return link != peers_.end() && link->second.logs_no_members;
  }
  void update() {
    member_record const* const own = table_.find(self_);
    // Without a record, `accepts` decides whom an empty node answers.
    takes_part_ = own == nullptr || own->disk == log_.incarnation();
    std::uint64_t wanted = own != nullptr && !own->disk ? own->generation : 0;
    if (own == nullptr && is_supported_ && (is_empty_ || log_.note(joined_at_note)))
      wanted = is_empty_ ? application::unrecorded : application::existing;
    if (std::exchange(applies_for_, wanted) != wanted) ++changes_;
  }

  node_id self_;
  any_log& log_;
  member_table table_;
  std::string text_;                     // of `table_`; empty until there is one
  std::map<node_id, peer_state> peers_;  // the connected ones
  std::vector<application> applications_;
  std::uint64_t address_ = 0;  // see `history_claim::applies_at`
  std::uint64_t changes_ = 0;
  std::uint64_t applies_for_ = 0;
  std::optional<std::uint64_t> proposed_after_;  // `changes_` at the last proposal
  instant retry_at_;
  bool is_supported_ = false;
  bool is_empty_ = false;
  bool takes_part_ = true;
};

}  // namespace synod::inline SYNOD_ABI::runtime
