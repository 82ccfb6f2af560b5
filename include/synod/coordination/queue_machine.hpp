// SPDX-License-Identifier: BSL-1.0
// The state machine of message queues. Its handles are in queue.hpp.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/fair_share.hpp"
#include "synod/coordination/detail/queue_changes.hpp"
#include "synod/coordination/detail/queue_offsets.hpp"
#include "synod/coordination/detail/queue_producers.hpp"
#include "synod/coordination/detail/queue_report.hpp"
#include "synod/coordination/detail/queue_topic.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Use it as `with_leases<queue_machine>`, or as a `part` next to a `lease_table`.
struct queue_machine {
  using calls = synod::calls<
      queue_calls::settle, queue_calls::acknowledge, queue_calls::nack, queue_calls::extend,
      queue_calls::receive, queue_calls::assigned, queue_calls::withdraw,
      queue_calls::open_producer, queue_calls::produce_in_sequence, queue_calls::delete_producer,
      queue_calls::list_dead_letters, queue_calls::resolve_dead_letters,
      queue_calls::configure_topic, queue_calls::create_group, queue_calls::delete_group,
      queue_calls::delete_topic, queue_calls::describe_topic, queue_calls::list_topics,
      queue_calls::release, queue_calls::is_receiving, queue_calls::peek, queue_calls::measure_lag,
      queue_calls::purge, queue_calls::set_backoff, queue_calls::get_backoff,
      queue_calls::describe_dead_letters>;
  static constexpr bool snapshot_by_copy = true;
  static constexpr std::uint32_t version = 3;
  static constexpr std::size_t synod_members = 17;

  std::uint64_t max_names = 10'000;  ///< topics
  std::uint64_t max_groups = 64;     ///< per topic
  std::uint64_t max_name_bytes = 256;
  std::uint64_t max_value_bytes = 1'000'000;  ///< key plus body; cannot be raised
  /// Messages or receipts per command. A producer may repeat this many of its latest messages.
  std::uint64_t max_operations = 1000;
  std::uint64_t max_result_bytes = 256 << 10;  ///< cuts a batch short, but not below one message
  std::uint64_t max_waiters = 100'000;         ///< open receives plus messages in flight
  std::uint64_t max_producers = 10'000;
  /// After so long without use, a producer keeps only its sequence number.
  duration producer_ttl = hours(168);
  topic_settings defaults{};  ///< for topics that are created by their first use

  cow_map<std::string, synod::detail::queue_topic> topics{};
  cow_map<std::pair<std::uint64_t, std::string>, bool> deadlines{};  ///< nanoseconds, then topic
  synod::detail::queue_receives receives{};
  synod::detail::queue_producers producers{};
  synod::detail::queue_offset_gaps<> offset_gaps{};
  cow_map<std::string, synod::detail::queue_extras> extras{};    ///< by topic
  cow_map<std::string, synod::detail::queue_details> details{};  ///< by topic

  // --- producing ---

  /// `apply` rejects the command exactly if this does.
  SYNOD_LAZY fallible<> validate(context const& in, queue_calls::settle const& call) const;
  SYNOD_LAZY fallible<std::vector<std::uint64_t>> apply(context const& in,
                                                        queue_calls::settle const& call);
  SYNOD_LAZY fallible<queue_calls::producer_position> apply(context const& in,
                                                            queue_calls::open_producer const& call);
  SYNOD_LAZY fallible<std::vector<std::uint64_t>> apply(
      context const& in, queue_calls::produce_in_sequence const& call);
  SYNOD_LAZY fallible<> apply(queue_calls::delete_producer const& call);
  /// Whether the command, with `more_bytes` for other parts, adds no more than it acknowledges.
  SYNOD_LAZY bool allowed_when_full(queue_calls::settle const& call,
                                    std::uint64_t more_bytes = 0) const;

  // --- consuming ---

  SYNOD_LAZY fallible<std::optional<std::vector<message>>> apply(context const& in,
                                                                 queue_calls::receive const& call);
  /// Beyond a node's reserve, a few consumers can still drain their groups, unless they turn the
  /// messages into dead letters, which take more memory.
  SYNOD_LAZY bool allowed_when_full(queue_calls::receive const& call) const;
  bool allowed_when_full(queue_calls::nack const& call) const noexcept {
    return call.reason.empty();
  }
  SYNOD_LAZY blocking<std::vector<message>> query(queue_calls::assigned const& call) const;
  SYNOD_LAZY void apply(context const& in, queue_calls::withdraw const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::acknowledge const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::nack const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::extend const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::release const& call);
  SYNOD_LAZY bool query(queue_calls::is_receiving const& call) const;

  // --- dead letters ---

  SYNOD_LAZY fallible<std::vector<message>> query(queue_calls::list_dead_letters const& call) const;
  SYNOD_LAZY fallible<page<dead_letter_info, std::uint64_t>> query(
      queue_calls::describe_dead_letters const& call) const;
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::resolve_dead_letters const& call);

  // --- topics and groups ---

  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::configure_topic const& call);
  SYNOD_LAZY fallible<> apply(queue_calls::create_group const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::delete_group const& call);
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::delete_topic const& call);
  SYNOD_LAZY fallible<topic_statistics> query(queue_calls::describe_topic const& call) const;
  SYNOD_LAZY std::vector<std::string> query(queue_calls::list_topics const& call) const;
  SYNOD_LAZY bool allowed_when_full(queue_calls::configure_topic const& call) const;
  SYNOD_LAZY fallible<> apply(context const& in, queue_calls::set_backoff const& call);
  SYNOD_LAZY fallible<retry_backoff> query(queue_calls::get_backoff const& call) const;
  SYNOD_LAZY bool allowed_when_full(queue_calls::set_backoff const& call) const;

  // --- administration ---

  SYNOD_LAZY fallible<page<message, std::uint64_t>> query(queue_calls::peek const& call) const;
  SYNOD_LAZY fallible<std::map<std::string, duration>> apply(context const& in,
                                                             queue_calls::measure_lag const& call);
  SYNOD_LAZY fallible<queue_calls::purge_result> apply(context const& in,
                                                       queue_calls::purge const& call);
  void synod_report(auto& to) const { synod::detail::report_queues(*this, to); }
  /// See `needs_administrator` in machine/detail/execution.hpp.
  bool synod_is_administrative(queue_calls::configure_topic const& call, auto const&) const {
    return shortens_retention(call);
  }
  /// Null until a command has changed the topic under version 1.
  SYNOD_LAZY synod::detail::queue_extras const* extras_of(std::string const& topic) const;
  /// Likewise for version 2.
  SYNOD_LAZY synod::detail::queue_details const* details_of(std::string const& topic) const;

  // --- time ---

  SYNOD_LAZY void lease_ended(context const& in, lease_id ended);
  SYNOD_LAZY std::optional<instant> next_deadline() const;
  SYNOD_LAZY void expire(context const& in);

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  SYNOD_LAZY void era_began(context const& in, era const& begun);

 private:
  using topic_state = synod::detail::queue_topic;
  using group_state = synod::detail::queue_group;
  using receive_id = synod::detail::receive_id;
  struct usage {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::uint64_t index_bytes = 0;
  };

  static constexpr std::uint64_t expiry_budget = 4096;          // messages per entry
  static constexpr std::uint64_t largest_response = 1'000'000;  // a service sends up to 1 MiB

  /// How far the indexes of new groups may take a topic, as a multiple of its `max_bytes`.
  static constexpr std::uint64_t max_overshoot = 4;

  SYNOD_LAZY static std::uint64_t first_of(
      cow_map<std::pair<std::uint64_t, std::string>, bool> const& all);
  std::uint64_t result_bytes() const { return std::min(max_result_bytes, largest_response); }
  SYNOD_LAZY topic_settings const& settings_of(topic_state const* topic) const;
  SYNOD_LAZY topic_state const* find_topic(std::string const& name) const;
  SYNOD_LAZY group_state const* find_group(std::string const& topic_name,
                                           std::string const& name) const;
  SYNOD_LAZY synod::detail::queue_receive const* receive_of(receipt const& one) const;

  SYNOD_LAZY topic_settings settings_after(queue_calls::configure_topic const& call) const;
  SYNOD_LAZY bool shortens_retention(queue_calls::configure_topic const& call) const;
  SYNOD_LAZY fallible<> check_name(std::string const& name) const;
  SYNOD_LAZY fallible<> check_topic(std::string const& name, topic_settings const& with) const;
  SYNOD_LAZY fallible<> check_receive(context const& in, queue_calls::receive const& call) const;
  SYNOD_LAZY fallible<> check_receipts(std::vector<receipt> all) const;
  /// The space that `acknowledged` will free counts, so a full topic can feed itself.
  SYNOD_LAZY fallible<> check_messages(context const& in, std::span<outgoing const> all,
                                       std::span<receipt const> acknowledged = {}) const;
  SYNOD_LAZY std::map<std::string, usage> freed_by(context const& in,
                                                   std::span<receipt const> all) const;
  static void count(usage& sum, auto const& one) {
    ++sum.messages;
    sum.bytes += synod::detail::queued_bytes(one);
    sum.index_bytes += synod::detail::index_bytes(one);
  }

  SYNOD_LAZY topic_state& open_topic(std::string const& name);
  /// Of an existing topic, with the state of at least `min_version`. Valid until the next call for
  /// another topic.
  SYNOD_LAZY synod::detail::queue_scope scope_of(context const& in, std::string const& topic,
                                                 std::uint32_t min_version = 0);
  SYNOD_LAZY std::vector<std::uint64_t> append(context const& in, std::span<outgoing const> all,
                                               duration delay = {});
  template <class Action>
  fallible<> for_each_receipt(context const& in, std::vector<receipt> const& all, Action action) {
    if (auto const valid = check_receipts(all); !valid) return valid;
    std::set<std::string> changed;
    for (receipt const& one : all) {
      auto const& from = *receive_of(one);
      changed.insert(from.topic);
      auto const with = scope_of(in, from.topic);
      topic_state& topic = topics[from.topic];
      action(with, topic, topic.groups[from.group], one.offset);
    }
    for (std::string const& name : changed) dispatch(in, name);
    return {};
  }
  SYNOD_LAZY std::vector<message> messages_of(receive_id id,
                                              synod::detail::queue_receive const& from) const;
  /// Returns the topic, which needs a `dispatch`.
  SYNOD_LAZY std::string end_receive(context const& in, receive_id id, bool has_failed);
  /// Follows every change to a topic: serves its waiters and updates its deadline.
  SYNOD_LAZY void dispatch(context const& in, std::string const& name);
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_administration.ipp"
#include "synod/coordination/detail/queue_machine.ipp"
#endif
