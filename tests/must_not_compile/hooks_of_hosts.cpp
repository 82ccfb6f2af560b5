// SPDX-License-Identifier: BSL-1.0
// A wrong member of a host, store, sink, transport or handler is one short error.
#include "synod/election.hpp"
#include "synod/raft.hpp"
#include "synod/replica.hpp"
#include "synod/sim/detail/model_hooks.hpp"
#include "synod/store/memory_log.hpp"
#include "synod/wire/detail/peer_hooks.hpp"

struct store : synod::memory_log {
#if SLIP == 1
  // expect: std::uint64_t bytes_of\(log_index, log_index\) const
  std::uint64_t bytes_of(synod::log_index, synod::log_index);
#elif SLIP == 2
  // expect: std::optional<failed_write> failure\(\) const noexcept
  std::optional<synod::failed_write> failure() const;
#elif SLIP == 3
  // expect: void compact\(log_index\) noexcept
  void compact(synod::log_index);
#endif
};
struct my_raft : synod::raft::with<synod::option::storage<store>> {};
using core = synod::raft::core<my_raft>;

struct host {
  void write(synod::log_batch const&, synod::write_id) noexcept;
#if SLIP == 4
  // expect: the host lacks: void send\(node_id, sealed<Core::message> const&\) noexcept
  void send(synod::node_id, synod::sealed<core::message> const&);
#else
  void send(synod::node_id, synod::sealed<core::message> const&) noexcept;
#endif
  void decided(synod::log_index) noexcept;
  void stopped(synod::error) noexcept;
  store const& storage() noexcept;
  void appended(synod::ticket, synod::log_position) noexcept;
#if SLIP == 5
  // expect: the host lacks: void refused
#else
  void refused(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept;
#endif
  void read_ready(synod::ticket, synod::log_index) noexcept;
#if SLIP == 6
  // expect: the host lacks: void read_failed
#else
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept;
#endif
#if SLIP == 7
  // expect: bool may_campaign\(\)
  bool may_campaign(int) noexcept;
#endif
};
#if SLIP != 1 && SLIP != 2 && SLIP != 3
void read(core& raft, host& effects) { raft.step(synod::read_index{}, {}, effects); }
#endif

struct net {
#if SLIP == 8
  // expect: transport lacks: void send\(node_id, message const&, payload\) noexcept
  void send(synod::node_id, core::message const&, synod::payload);
#else
  void send(synod::node_id, core::message const&, synod::payload) noexcept;
#endif
#if SLIP == 9
  // expect: to forward, write
  void send(synod::node_id, synod::forwarded_request const&, std::span<std::byte const>);
#endif
};

struct sink {
#if SLIP == 10
  // expect: the sink lacks: void appended\(log_position first\)
  void appended(synod::ticket, synod::log_position);
#else
  void appended(synod::log_position);
#endif
  void refused(synod::refusal, std::optional<synod::node_id>);
  void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>);
#if SLIP == 11
  // expect: the sink's hook is: void decided
  void on_decided(synod::log_index);
#else
  void decided(synod::log_index);
#endif
};
#if SLIP != 1
void propose(synod::core_host<core, store, net>& hosted) {
  hosted.step(synod::propose{}, {}, {}, sink{});
}
#endif

struct handler {
  void on_answer(synod::ticket, synod::answer const&) noexcept;
#if SLIP == 12
  // expect: the handler's hook is: void applied
  void applied(synod::log_index);
#endif
};
struct on_bytes {
#if SLIP == 13
  // expect: std::size_t apply\(.*\) noexcept
  std::size_t apply(synod::log_index, std::span<std::byte const>, std::span<std::byte>);
#else
  std::size_t apply(synod::log_index, std::span<std::byte const>, std::span<std::byte>) noexcept;
#endif
  std::uint64_t fingerprint() const noexcept;
  bool operator==(on_bytes const&) const = default;
};
#if SLIP == 1
static_assert(sizeof(core) != 0);
#elif SLIP == 9 || SLIP == 12 || SLIP == 13
void start(store& log, handler& answers) {
  (void)synod::replica<core, net, on_bytes, handler>::start({}, log, {}, {}, answers, {});
}
#endif

using elector = synod::election::ballot_leader<>;
struct election_host {
  void write(elector::batch const&, synod::write_id) noexcept;
  void send(synod::node_id, synod::sealed<elector::message> const&) noexcept;
  void decided(elector::decision const&) noexcept;
#if SLIP == 14
  // expect: the host lacks: void stopped\(error\) noexcept
  void stopped(synod::error);
#else
  void stopped(synod::error) noexcept;
#endif
};
void tick(elector& one, election_host& effects) { one.step(synod::timer_expired{}, {}, effects); }

using event = synod::received<core::message>;
#if SLIP == 15
// expect: deleted.*received
// at most: 20 lines
event keep(event const& arrived) { return arrived; }
#endif
static_assert(!std::is_move_constructible_v<event> && std::is_aggregate_v<event>);

#ifdef SYNOD_VALID
// Each hook on the list is found, without compiling an error for it.
namespace hooks = synod::detail;

struct unrelated;
struct nothing {};
using observed_core = core;
struct observer {
  using core = observed_core;
};

template <class T>
constexpr int in_host = hooks::wrong_log_host_hook<T, core>();
template <class T>
constexpr int in_reader = hooks::wrong_log_reader_hook<T>;
template <class T>
constexpr int in_store = hooks::wrong_log_store_hook<T>();
template <class T>
constexpr int in_sink = hooks::wrong_sink_hook<T, core, synod::propose>();
template <class T>
constexpr int in_read_sink = hooks::wrong_sink_hook<T, core, synod::read_index>();
template <class T>
constexpr int in_handler = hooks::wrong_handler_hook<T, core, on_bytes>();
template <class T>
constexpr int in_peer = hooks::wrong_peer_hook<T>;
template <class T>
constexpr int in_model = hooks::wrong_sim_model_hook<T, core::message>();
template <class T>
constexpr int in_observer = hooks::wrong_observer_hook<T>();
template <class T>
constexpr int in_workload = hooks::wrong_workload_hook<T>;
struct read_sink : sink {
  void read_ready(synod::ticket, synod::log_index);
};

#define REJECTS(find, base, role, name)                       \
  namespace role##_##name {                                   \
    struct with_parameter : base {                            \
      void name(unrelated&);                                  \
    };                                                        \
    struct with_data : base {                                 \
      int name;                                               \
    };                                                        \
    static_assert(find<base> == 0);                           \
    static_assert(find<with_parameter> == hooks::role::name); \
    static_assert(find<with_data> == hooks::role::name);      \
  }
REJECTS(in_host, host, host_hook, may_campaign)
REJECTS(in_host, host, host_hook, may_commit)
REJECTS(in_host, host, host_hook, leader_changed)
REJECTS(in_host, host, host_hook, members_changed)
REJECTS(in_host, host, host_hook, message_dropped)
REJECTS(in_reader, store, log_reader_hook, bytes_of)
REJECTS(in_reader, store, log_reader_hook, fetch_entries)
REJECTS(in_reader, store, log_reader_hook, snapshot)
REJECTS(in_store, store, store_hook, failure)
REJECTS(in_store, store, store_hook, committed)
REJECTS(in_store, store, store_hook, available_bytes)
REJECTS(in_store, store, store_hook, keep_snapshot)
REJECTS(in_store, store, store_hook, read_snapshot)
REJECTS(in_store, store, store_hook, compact)
REJECTS(in_sink, sink, sink_hook, decided)
REJECTS(in_sink, sink, sink_hook, stepped)
REJECTS(in_sink, sink, sink_hook, may_campaign)
REJECTS(in_sink, sink, sink_hook, may_commit)
REJECTS(in_sink, sink, sink_hook, leader_changed)
REJECTS(in_sink, sink, sink_hook, members_changed)
REJECTS(in_sink, sink, sink_hook, message_dropped)
REJECTS(in_sink, sink, sink_hook, appended)
REJECTS(in_sink, sink, sink_hook, refused)
REJECTS(in_read_sink, read_sink, sink_hook, read_ready)
REJECTS(in_read_sink, read_sink, sink_hook, read_failed)
REJECTS(in_handler, handler, handler_hook, stepped)
REJECTS(in_handler, handler, handler_hook, applied)
REJECTS(in_handler, handler, handler_hook, restored)
REJECTS(in_handler, handler, handler_hook, may_campaign)
REJECTS(in_handler, handler, handler_hook, budget)
REJECTS(in_peer, nothing, peer_hook, on_refusal)
REJECTS(in_model, nothing, sim_model_hook, stopped)
REJECTS(in_model, nothing, sim_model_hook, left)
REJECTS(in_model, nothing, sim_model_hook, is_too_old)
REJECTS(in_model, nothing, sim_model_hook, trim)
REJECTS(in_model, nothing, sim_model_hook, charges_time)
REJECTS(in_observer, observer, observer_hook, founders)
REJECTS(in_observer, observer, observer_hook, quorums)
REJECTS(in_observer, observer, observer_hook, is_quorum)
REJECTS(in_observer, observer, observer_hook, entries_in)
REJECTS(in_observer, observer, observer_hook, trim)
REJECTS(in_observer, observer, observer_hook, check_quorum)
REJECTS(in_observer, observer, observer_hook, pre_vote)
REJECTS(in_observer, observer, observer_hook, changes_members)
REJECTS(in_workload, nothing, workload_hook, is_timed)
REJECTS(in_workload, nothing, workload_hook, charges_time)
#undef REJECTS
#endif
