// SPDX-License-Identifier: BSL-1.0
// The consensus core of a plain service without its type, so that one node serves Raft, Paxos and
// Zab under any quorums.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/rejection.hpp"
#include "synod/raft/core.hpp"
#include "synod/runtime/plain/quorum_hasher.hpp"
#include "synod/runtime/plain/wide_log.hpp"
#include "synod/service/detail/raft_on_any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class any_core;
using plain_message = raft::basic_message<largest_group_size>;

/// What a node knows of its core before it starts one. `kind_of` makes it.
struct core_kind {
  char const* name = "";
  std::size_t max_members = 0;   ///< a quorum rule is never asked about more
  bool changes_members = false;  ///< otherwise it hands its leadership to nobody, either
  quorum_hasher quorums;
  result<any_core> (*start)(raft::options const&, basic_recovered_log<largest_group_size> const&,
                            instant) noexcept = nullptr;
};

/// A `log_protocol`. A step is a virtual call; the usual inspectors read the state directly.
class any_core {
 public:
  static constexpr std::size_t member_capacity = largest_group_size;

  struct options : raft::options {
    core_kind kind;
  };
  using recovered = basic_recovered_log<member_capacity>;
  using storage = wide_log;
  using message = plain_message;
  using batch = basic_log_batch<member_capacity>;
  using decision = log_index;
  using request = propose;
  using commit_notice = raft::commit_notice;
  using commit_allowed = raft::commit_allowed;
  using synod_orders_reads = void;
  using state = raft::common_state<member_capacity>;

  using any_event =
      std::variant<timer_expired const*, campaign_now const*, received<message> const*,
                   persisted const*, write_failed const*, connection_lost const*, propose const*,
                   basic_change_members<member_capacity> const*, transfer_leadership const*,
                   read_index const*, commit_notice const*, commit_allowed const*>;

  /// The host of a step, without its type.
  class effects {
   public:
    virtual void write(batch const&, write_id) noexcept = 0;
    virtual void send(node_id, sealed<message> const&) noexcept = 0;
    virtual void decided(log_index) noexcept = 0;
    virtual void stopped(error) noexcept = 0;
    virtual any_core::storage const& storage() noexcept = 0;
    virtual void appended(ticket, log_position) noexcept = 0;
    virtual void refused(ticket, refusal, std::optional<node_id>) noexcept = 0;
    virtual void read_ready(ticket, log_index) noexcept = 0;
    virtual void read_failed(ticket, refusal, std::optional<node_id>) noexcept = 0;
    virtual bool may_campaign() const noexcept = 0;
    virtual bool may_commit() const noexcept = 0;

   protected:
    ~effects() = default;
  };

  /// The core inside.
  class base {
   public:
    virtual ~base() = default;
    virtual std::unique_ptr<base> copy() const = 0;
    virtual state const& observe() const noexcept = 0;
    virtual void step(any_event const&, instant now, effects&) noexcept = 0;
    virtual void resume_snapshot(detail::received_prefix const&) noexcept = 0;
    virtual bool is_commit_quorum(std::uint64_t places) const noexcept = 0;
    virtual bool keeps_up(node_id, instant now) const noexcept = 0;
    virtual fixed_vector<follower_status, member_capacity> followers() const noexcept = 0;
    virtual std::uint64_t fingerprint() const noexcept = 0;
    virtual char const* broken_invariant() const noexcept = 0;
  };

  /// Has not started, and may only be assigned to.
  any_core() = default;
  any_core(std::unique_ptr<base> held, bool changes_members) noexcept
      : held_(std::move(held)), s_(&held_->observe()), changes_members_(changes_members) {}
  any_core(any_core const& other) {
    if (other.held_) *this = any_core{other.held_->copy(), other.changes_members_};
  }
  any_core(any_core&&) noexcept = default;
  any_core& operator=(any_core const& other) { return *this = any_core{other}; }
  any_core& operator=(any_core&&) noexcept = default;
  ~any_core() = default;

  static result<any_core> start(options const& chosen, recovered const& stored,
                                instant now) noexcept {
    for (auto const& each : stored.configurations) {
      if (each.who.members.size() > chosen.kind.max_members)
        return detail::group_too_large(each.who.members.size());
    }
    return chosen.kind.start(chosen, stored, now);
  }
  void resume_snapshot(detail::received_prefix const& kept) noexcept {
    held_->resume_snapshot(kept);
  }

  template <class Event, class Host>
    requires std::convertible_to<Event const*, any_event>
  void step(Event const& event, instant now, Host& host) noexcept {
    effects_of<Host> erased{host};
    held_->step(&event, now, erased);
  }

  // --- as of `raft::core` ---

  state const& observe() const noexcept { return *s_; }
  std::optional<instant> next_deadline() const noexcept { return s_->next_deadline(); }
  durable const& durable_upto() const noexcept { return s_->writes.upto(); }
  log_index commit() const noexcept { return s_->commit; }
  bool leads() const noexcept { return s_->leads(); }
  bool campaigns() const noexcept { return s_->campaigns(); }
  synod::leadership leadership() const noexcept { return {s_->term, s_->leader, leads()}; }
  basic_configuration<member_capacity> const& members() const noexcept { return s_->in_force; }
  node_id successor() const noexcept { return leads() ? s_->successor : node_id{}; }
  bool sends_snapshot() const noexcept { return s_->sends_snapshot(); }
  auto followers() const noexcept { return held_->followers(); }
  std::uint64_t fingerprint() const noexcept { return held_->fingerprint(); }
  char const* broken_invariant() const noexcept { return held_->broken_invariant(); }
  bool synod_is_commit_quorum(std::uint64_t places) const noexcept {
    return held_->is_commit_quorum(places);
  }
  /// Only a node that could become the successor keeps up.
  bool keeps_up(node_id node, instant now) const noexcept {
    return changes_members_ && held_->keeps_up(node, now);
  }
  /// See `core_kind`.
  bool synod_changes_members() const noexcept { return changes_members_; }

  /// Only Paxos sends entries with a vote.
  static std::optional<entry_run> payload_of(message const& m) noexcept {
    return raft::payload_in(m, raft::message_type::vote_reply);
  }
  static std::optional<snapshot_chunk> chunk_of(message const& m) noexcept {
    if (m.type != raft::message_type::snapshot) return std::nullopt;
    return raft::chunk_in(m);
  }

  bool operator==(any_core const& other) const noexcept {
    return held_ && other.held_ ? *s_ == *other.s_ && fingerprint() == other.fingerprint()
                                : held_ == other.held_;
  }

 private:
  template <class Host>
  class effects_of final : public effects {
   public:
    explicit effects_of(Host& host) noexcept : host_(host) {}

    void write(batch const& what, write_id id) noexcept override { host_.write(what, id); }
    void send(node_id to, sealed<message> const& m) noexcept override { host_.send(to, m); }
    void decided(log_index upto) noexcept override { host_.decided(upto); }
    void stopped(error why) noexcept override { host_.stopped(why); }
    any_core::storage const& storage() noexcept override { return host_.storage(); }
    void appended(ticket id, log_position first) noexcept override { host_.appended(id, first); }
    void refused(ticket id, refusal why, std::optional<node_id> leader) noexcept override {
      host_.refused(id, why, leader);
    }
    void read_ready(ticket id, log_index at) noexcept override { host_.read_ready(id, at); }
    void read_failed(ticket id, refusal why, std::optional<node_id> leader) noexcept override {
      host_.read_failed(id, why, leader);
    }
    bool may_campaign() const noexcept override { return host_.may_campaign(); }
    bool may_commit() const noexcept override { return host_.may_commit(); }

   private:
    Host& host_;
  };

  std::unique_ptr<base> held_;
  state const* s_ = nullptr;  // inside `held_`, unless that is null
  bool changes_members_ = false;
};

/// `Core` has the largest capacity, but takes groups of at most `MaxMembers`.
template <class Core, std::size_t MaxMembers>
class held_core final : public any_core::base {
 public:
  explicit held_core(Core const& core) noexcept : core_(core) {}

  static result<any_core> start(raft::options const& chosen, any_core::recovered const& stored,
                                instant now) noexcept {
    result<Core> const started = Core::start(chosen, stored, now);
    if (!started) return started.error();
    return any_core{std::make_unique<held_core>(*started), reconfigurable<Core>};
  }

  std::unique_ptr<base> copy() const override { return std::make_unique<held_core>(core_); }
  any_core::state const& observe() const noexcept override { return core_.observe(); }
  void step(any_core::any_event const& event, instant now,
            any_core::effects& host) noexcept override {
    std::visit([&](auto const* each) { this->take(*each, now, host); }, event);
  }
  void resume_snapshot(detail::received_prefix const& kept) noexcept override {
    core_.resume_snapshot(kept);
  }
  bool is_commit_quorum(std::uint64_t places) const noexcept override {
    return core_.synod_is_commit_quorum(places);
  }
  bool keeps_up(node_id node, instant now) const noexcept override {
    return core_.keeps_up(node, now);
  }
  fixed_vector<follower_status, largest_group_size> followers() const noexcept override {
    return core_.followers();
  }
  std::uint64_t fingerprint() const noexcept override { return core_.fingerprint(); }
  char const* broken_invariant() const noexcept override { return core_.broken_invariant(); }

 private:
  void take(received<plain_message> const& event, instant now, any_core::effects& host) noexcept {
    if (!event.message.who || event.message.who->members.size() <= MaxMembers)
      core_.step(event, now, host);
  }
  template <class Event>
  void take([[maybe_unused]] Event const& event, [[maybe_unused]] instant now,
            [[maybe_unused]] any_core::effects& host) noexcept {
    if constexpr (requires { core_.step(event, now, host); }) {
      core_.step(event, now, host);
    } else {
      SYNOD_EXPECTS(false, "any_core: this core cannot change its members or its leader");
    }
  }

  Core core_;
};

/// `Core` is the user's. It is not inline, so that an explicit instantiation can replace it.
template <class Core>
core_kind kind_of() noexcept {
  using wide = widened<Core>;
  using core = typename wide::type;
  return {core::name, wide::max_members, reconfigurable<core>,
          hasher_of(std::type_identity<raft::core<typename wide::config>>{}),
          held_core<core, wide::max_members>::start};
}

#if defined(SYNOD_SEPARATE_COMPILATION)
extern template core_kind kind_of<raft::core<raft_on_any_log>>() noexcept;
#endif

}  // namespace synod::inline SYNOD_ABI::runtime
