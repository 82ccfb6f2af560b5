// SPDX-License-Identifier: BSL-1.0
// The replica of a plain service, as the only group of a `group_host`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/runtime/node/hosted_group.hpp"
#include "synod/runtime/plain/history_watch.hpp"
#include "synod/service/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A friend of `Member`, the `cluster_member` that has the peers and the owner.
template <class Member, class Core, class Machine>
class sole_group final : public hosted_group<sole_group<Member, Core, Machine>, Core, Machine>,
                         public host_environment {
  using base = hosted_group<sole_group, Core, Machine>;

 public:
  sole_group(Member& member, typename Core::storage& log) noexcept
      : base(0, log), member_(member) {}

  using base::end_background_work;
  using base::start_replica;
  std::optional<typename base::replica_type>& slot() noexcept { return this->replica_; }
  catch_up_watch& catch_up() noexcept { return this->catch_up_; }
  catch_up_watch const& catch_up() const noexcept { return this->catch_up_; }
  std::uint64_t spare_disk = space_rules::unlimited;  ///< at most

  // --- for `hosted_group` ---

  bool transmit(node_id to, typename Core::message const& message, payload entries) noexcept {
    return member_.transport_ && member_.guard_->may_send_to(to) &&
           member_.transport_->send(to, message, entries, raft::is_message<typename Core::message>);
  }
  bool transmit(node_id to, forwarded_request const& what,
                std::span<std::byte const> bytes) noexcept {
    return member_.transport_ && member_.transport_->send(to, what, bytes);
  }
  link_lanes const* link_to(node_id peer) const noexcept {
    auto const* const link = member_.transport_ ? member_.transport_->link_to(peer) : nullptr;
    return link != nullptr ? &link->lanes() : nullptr;
  }
  void on_answer(ticket id, answer const& what) noexcept { member_.owner_.on_answer(id, what); }
  void on_stepped([[maybe_unused]] Core const& core) noexcept {
    if constexpr (requires { member_.owner_.stepped(core); }) member_.owner_.stepped(core);
  }
  void on_applied([[maybe_unused]] log_index index, std::span<std::byte const> command,
                  [[maybe_unused]] Machine const& state) noexcept {
    member_.members_.applied(command);
    if constexpr (requires { member_.owner_.applied(index, command, state); })
      member_.owner_.applied(index, command, state);
  }
  void on_restored([[maybe_unused]] log_index index,
                   [[maybe_unused]] Machine const& state) noexcept {
    if constexpr (requires { member_.owner_.restored(index, state); })
      member_.owner_.restored(index, state);
  }
  bool may_campaign(Core const& core) const noexcept {
    return member_.guard_ && member_.guard_->may_campaign(core);
  }
  instant now() const noexcept { return member_.now(); }
  instant lease_clock() const noexcept { return member_.host_.driver().lease_clock(); }
  void on_progress() noexcept { member_.wake(); }
  auto make_hasher() { return member_.make_hasher(); }
  std::unique_ptr<snapshot_worker> make_worker(snapshot_target<Machine>& target) {
    return member_.transport_ ? member_.make_worker(target) : nullptr;
  }
  std::vector<node_id> peers() const { return member_.transport_->connected_peers(); }
  bool has_peers() const { return member_.connected() != 0; }
  /// The protocol follows the initial state in the log. Until then, states may differ.
  bool knows_state_check() const noexcept { return member_.protocol() >= oldest_protocol_version; }
  bool send_check(node_id to, std::span<std::byte const> bytes) {
    forwarded_request what;
    what.type = forwarded_type::state_check;
    return transmit(to, what, bytes);
  }
  bool has_replica_on([[maybe_unused]] node_id node) const noexcept {
    if constexpr (reconfigurable<Core>) {
      return SYNOD_MUTANT(former_members_block_writes,
                          this->replica().core().members().who.find(node) != nullptr, true);
    }
    return true;
  }
  void settle(instant at, std::uint64_t slack) noexcept {
    base::settle(at, std::min(slack, spare_disk));
    if (!this->disk) return;
    if (std::string const news = this->disk->take_news(); !news.empty())
      report(report_level::info, news);
    std::string const why = this->disk->unready();
    if (!std::exchange(has_hung_database_, !why.empty()) && has_hung_database_)
      report(report_level::warning, why);
  }
  /// Each sync starts a new disk block, and segments are reused but never deleted.
  std::uint64_t log_bytes() noexcept {
    constexpr std::uint64_t padding = 4096;
    log_index const applied = this->replica().applied();
    log_index const first = this->log().base().index;
    if (applied == measured_at_ && first == base_) return bytes_;
    std::uint64_t const syncs = this->replica().counters().syncs;
    log_index const saved = this->space.saved_index;
    if (std::exchange(saved_at_, saved) != saved) syncs_at_snapshot_ = syncs;
    if (std::exchange(base_, first) != first) syncs_at_base_ = syncs_at_snapshot_;
    measured_at_ = applied;
    return bytes_ = base::log_bytes() +
                    padding * std::min(syncs - syncs_at_base_,
                                       space_rules::minus(applied.value, first.value));
  }

  // --- host_environment ---

  bool is_up(node_id node) const override {
    return node == member_.options_.self || member_.is_connected(node);
  }
  bool is_member(node_id node) const override { return !this->replica_ || has_replica_on(node); }
  void report(report_level level, std::string_view line) override {
    if (member_.options_.reports) member_.options_.reports(level, line);
  }
  verdict_store verdicts_of(group_id) override { return verdicts_in(this->log()); }
  void on_diverged(group_id, divergence_guard const& guard) override {
    this->replica().stop(guard.failure(), now());
  }
  std::optional<std::uint64_t> available_bytes() override {
    auto const before = std::exchange(available_, this->log().available_bytes());
    // `required_bytes` covers a snapshot that is being written: do not count it twice.
    if (before && available_) {
      *available_ += std::min(space_rules::minus(*before, *available_),
                              this->log().unfinished_snapshot_bytes());
    }
    return available_;
  }
  void publish(space_report const& own) override { member_.space_reports_.set(own); }

 private:
  Member& member_;
  std::optional<std::uint64_t> available_;
  bool has_hung_database_ = false;
  log_index measured_at_;
  log_index base_;
  log_index saved_at_;
  std::uint64_t bytes_ = 0;
  std::uint64_t syncs_at_snapshot_ = 0;
  std::uint64_t syncs_at_base_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
