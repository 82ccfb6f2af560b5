// SPDX-License-Identifier: BSL-1.0
// A member of a state machine or a call that has a hook's name must be usable as that hook.
#include "synod/machine/detail/disk_machine_hooks.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/shard/machine/transaction_checks.hpp"

struct add {
#if SLIP == 1
  // expect: static constexpr bool is_administrative
  bool is_administrative = true;
#else
  static constexpr bool is_administrative = true;
#endif
};
struct get {};

struct counter {
  using calls = synod::calls<add, get>;
  int value = 0;

#if SLIP == 2
  // expect: static constexpr std::uint32_t version
  std::uint32_t version = 2;
#else
  static constexpr std::uint32_t version = 2;
#endif

#if SLIP == 3
  // expect: write .apply\(Call const&\)
  void apply(add&);
#else
  void apply(add const&);
#endif

#if SLIP == 4
  // expect: .query. must be const
  int query(get const&);
#else
  int query(get const&) const;
#endif

#if SLIP == 5
  // expect: void lease_ended\(synod::context const&, synod::lease_id\)
  void lease_ended(synod::lease_id);
#else
  void lease_ended(synod::context const&, synod::lease_id);
#endif

#if SLIP == 6
  // expect: void era_began\(synod::context const&, synod::era const&\)
  void era_began(synod::context const&, synod::era&);
#else
  void era_began(synod::context const&, synod::era const&);
#endif
};

#if SLIP == 7
// expect: needs a lease table
synod::typed_machine<counter> const* typed = new synod::typed_machine<counter>;
#else
static_assert(sizeof(synod::typed_machine<synod::with_leases<counter>>) != 0);
#endif

struct on_bytes {
  std::size_t apply(synod::log_index, std::span<std::byte const>, std::span<std::byte>) noexcept;
  std::uint64_t fingerprint() const noexcept;
  bool operator==(on_bytes const&) const = default;
#if SLIP == 8
  // expect: void session_ended\(synod::log_index\) noexcept
  void session_ended(synod::log_index);
#else
  void session_ended(synod::log_index) noexcept;
#endif
};
static_assert(sizeof(synod::machine::sessions<on_bytes>) != 0);

#ifdef SYNOD_VALID
// Each hook on the list is found in every form of a member, without compiling an error for it.
namespace hooks = synod::detail;

struct unrelated;
struct plain_call {};
struct plain_machine {
  using calls = synod::calls<plain_call>;
  static int apply(plain_call const&);
};
struct on_disk : synod::disk_machine, plain_machine {
  static constexpr std::uint32_t version = 1;
  std::string checkpoint() override;
  void commit(std::string_view) override;
  void sync() override;
  std::unique_ptr<synod::disk_view> freeze() override;
  void clear() override;
  void load(std::string_view, std::string_view) override;
  std::uint64_t size_bytes() override;
};
template <class Call>
struct machine_of {
  using calls = synod::calls<Call>;
  void apply(Call const&);
};
struct saved : on_bytes {
  void save(std::vector<std::byte>&) const;
};
struct timed : on_bytes {
  static std::size_t advance(synod::instant, std::span<std::byte>) noexcept;
  std::optional<synod::instant> next_deadline() const noexcept;
};
struct prepared : plain_machine {
  bool prepare(synod::transaction, plain_call const&);
  void commit(synod::transaction, plain_call const&);
  void abort(synod::transaction, plain_call const&);
};

template <auto Wrong, class Type>
constexpr int id_of(hooks::hook_finding<Wrong, Type>) {
  return Wrong;
}
template <class M>
constexpr int in_machine = id_of(hooks::machine_finding<M>{});
template <class Call>
constexpr int in_call = in_machine<machine_of<Call>>;
template <class Call>
constexpr int in_leased_call = in_machine<synod::with_leases<machine_of<Call>>>;
template <class M>
constexpr int in_bytes = hooks::wrong_byte_machine_hook<M>();
template <class M>
constexpr int in_shard = id_of(synod::runtime::sharding::find_sharded_mistake<M>());

#define REJECTS(find, base, role, name)                                \
  namespace role##_##name {                                            \
    struct with_parameter : base {                                     \
      void name(unrelated&);                                           \
    };                                                                 \
    struct sealed final : base {                                       \
      void name(unrelated&);                                           \
    };                                                                 \
    struct with_data : base {                                          \
      int name;                                                        \
    };                                                                 \
    static_assert(find<base> == 0 || find<base> == hooks::role::name); \
    static_assert(find<with_parameter> == hooks::role::name);          \
    static_assert(find<sealed> == hooks::role::name);                  \
    static_assert(find<with_data> == hooks::role::name);               \
  }
REJECTS(in_machine, plain_machine, machine_hook, version)
REJECTS(in_machine, plain_machine, machine_hook, snapshot_by_copy)
REJECTS(in_machine, plain_machine, machine_hook, next_deadline)
REJECTS(in_machine, plain_machine, machine_hook, expire)
REJECTS(in_machine, plain_machine, machine_hook, era_began)
REJECTS(in_machine, plain_machine, machine_hook, visit_limits)
REJECTS(in_machine, plain_machine, machine_hook, lease_ended)
REJECTS(in_machine, plain_machine, machine_hook, allowed_when_full)
REJECTS(in_call, plain_call, typed_call_hook, allowed_when_full)
REJECTS(in_call, plain_call, typed_call_hook, is_administrative)
REJECTS(in_call, plain_call, typed_call_hook, is_renewal)
REJECTS(in_call, plain_call, typed_call_hook, simulated_cost)
REJECTS(in_call, plain_call, typed_call_hook, wait_query)
REJECTS(in_call, plain_call, typed_call_hook, withdraw_command)
REJECTS(in_leased_call, plain_call, typed_call_hook, lease)
REJECTS(in_machine, on_disk, disk_hook, migrate)
REJECTS(in_machine, on_disk, disk_hook, available_bytes)
REJECTS(in_machine, on_disk, disk_hook, imports_from)
REJECTS(in_machine, on_disk, disk_hook, checkpoint)
REJECTS(in_machine, on_disk, disk_hook, commit)
REJECTS(in_machine, on_disk, disk_hook, sync)
REJECTS(in_machine, on_disk, disk_hook, freeze)
REJECTS(in_machine, on_disk, disk_hook, clear)
REJECTS(in_machine, on_disk, disk_hook, load)
REJECTS(in_machine, on_disk, disk_hook, size_bytes)
struct importing : on_disk {
  using imports_from = plain_machine;
};
REJECTS(in_machine, importing, disk_hook, import_state)
REJECTS(in_shard, plain_machine, transaction_hook, prepare)
REJECTS(in_shard, prepared, transaction_hook, commit)
REJECTS(in_shard, prepared, transaction_hook, abort)
REJECTS(in_bytes, on_bytes, byte_machine_hook, query)
REJECTS(in_bytes, on_bytes, byte_machine_hook, save)
REJECTS(in_bytes, saved, byte_machine_hook, restored)
REJECTS(in_bytes, on_bytes, byte_machine_hook, freeze)
REJECTS(in_bytes, timed, byte_machine_hook, now)
REJECTS(in_bytes, on_bytes, byte_machine_hook, advance)
REJECTS(in_bytes, on_bytes, byte_machine_hook, next_deadline)
REJECTS(in_bytes, on_bytes, byte_machine_hook, expire)
REJECTS(in_bytes, on_bytes, byte_machine_hook, halted)
REJECTS(in_bytes, on_bytes, byte_machine_hook, session_ended)
REJECTS(in_bytes, on_bytes, byte_machine_hook, max_response_bytes)
REJECTS(in_bytes, on_bytes, byte_machine_hook, era_began)
REJECTS(in_bytes, on_bytes, byte_machine_hook, visit_limits)
REJECTS(in_bytes, on_bytes, byte_machine_hook, allowed_when_full)
#undef REJECTS

class with_private : public plain_machine {
  void era_began(synod::context const&, synod::era const&);
};
struct with_overloads : plain_machine {
  void era_began(synod::era const&);
  void era_began(synod::context const&, int);
};
struct with_template : plain_machine {
  void era_began(auto const&);
};
struct with_result : plain_machine {
  bool era_began(synod::context const&, synod::era const&);
};
struct inheriting : with_overloads {};
template <class... Machines>
constexpr bool have_wrong_era = ((in_machine<Machines> == hooks::machine_hook::era_began) && ...);
static_assert(have_wrong_era<with_private, with_overloads, with_template, with_result, inheriting,
                             synod::with_leases<with_result>>);

struct with_nested_type : plain_machine {
  struct expire {};
};
static_assert(in_machine<with_nested_type> == 0);

struct by_function {
  static constexpr bool is_administrative() { return true; }
};
struct by_trait {
  using is_administrative = std::true_type;
};
struct by_variable {
  static inline bool is_administrative = true;
};
static_assert(in_call<by_function> != 0 && in_call<by_trait> != 0 && in_call<by_variable> != 0);

struct judging_mutably : plain_machine {
  bool allowed_when_full(plain_call const&);
};
struct migrating_in_memory : plain_machine {
  std::optional<std::string> migrate(synod::migration_step const&);
};
struct migrating_by_number : plain_machine {
  static constexpr std::uint32_t version = 1;
  void migrate(std::uint32_t);
};
struct migrating_without_version : plain_machine {
  void migrate(synod::migration_step const&);
};
static_assert(in_machine<migrating_by_number> != 0 && in_machine<migrating_without_version> != 0);
static_assert(in_machine<judging_mutably> != 0 && in_machine<migrating_in_memory> != 0);

struct only_waiting {
  using wait_query = plain_call;
};
struct only_withdrawing {
  using withdraw_command = plain_call;
};
struct with_other_lease {
  std::optional<synod::lease_id> lease;
};
struct guarding_all : plain_machine {
  static bool is_administrative(plain_call const&);
};
struct migrating_for_ever : on_disk {
  std::string migrate(synod::migration_step const&);
};
static_assert(in_call<only_waiting> != 0 && in_call<only_withdrawing> != 0);
static_assert(in_leased_call<with_other_lease> != 0 && in_call<with_other_lease> == 0);
static_assert(in_machine<guarding_all> != 0 && in_machine<migrating_for_ever> != 0);

template <class Vote, class Response = int>
struct voting : prepared {
  Response apply(plain_call const&);
  Vote prepare(synod::transaction, plain_call const&);
};
template <class... Machines>
constexpr bool vote_wrongly = ((in_shard<Machines> == hooks::transaction_hook::bad_vote) && ...);
static_assert(vote_wrongly<voting<int>, voting<std::optional<int>>, voting<synod::call_status>,
                           voting<synod::fallible<int>>, synod::with_leases<voting<int>>,
                           voting<void, bool>, voting<void, synod::fallible<int>>,
                           voting<synod::fallible<bool>, synod::fallible<bool>>>);
static_assert(in_shard<voting<void>> == 0 && in_shard<voting<synod::fallible<>>> == 0 &&
              in_shard<voting<synod::prepare_result<int>>> == 0 &&
              in_shard<voting<synod::fallible<int>, synod::fallible<int>>> == 0);
#endif
