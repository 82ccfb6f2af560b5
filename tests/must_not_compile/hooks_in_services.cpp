// SPDX-License-Identifier: BSL-1.0
// A service rejects a wrong hook with one short error.
#include "synod/coordination/machine.hpp"
#include "synod/disk_machine.hpp"
#include "synod/service.hpp"
#include "synod/sharded_service.hpp"

struct add {};
struct receipt {
  bool ok;
};
struct bank {
  using calls = synod::calls<add>;
  int held = 0;
  receipt apply(add const&);
#if SLIP == 1
  // expect: Return bool, synod::fallible<>, or synod::prepare_result
  receipt prepare(synod::transaction, add const&);
#else
  synod::prepare_result<receipt> prepare(synod::transaction, add const&);
#endif
  void commit(synod::transaction, add const&);
  void abort(synod::transaction, add const&);
};

struct database : synod::disk_machine {
  using calls = synod::calls<add>;
  static constexpr std::uint32_t version = 1;
  void apply(add const&);
  std::string checkpoint() override;
  void commit(std::string_view) override;
  void sync() override;
  std::unique_ptr<synod::disk_view> freeze() override;
  void clear() override;
  void load(std::string_view, std::string_view) override;
  std::uint64_t size_bytes() override;
#if SLIP == 2
  // expect: migrate\(synod::migration_step const&\)
  std::optional<std::string> migrate(std::uint32_t);
#else
  std::optional<std::string> migrate(synod::migration_step const&);
#endif
};

struct on_bytes {
  std::size_t apply(synod::log_index, std::span<std::byte const>, std::span<std::byte>) noexcept;
#if SLIP == 3
  // expect: std::size_t query\(.*\) const noexcept
  std::size_t query(std::span<std::byte const>, std::span<std::byte>) const;
#else
  std::size_t query(std::span<std::byte const>, std::span<std::byte>) const noexcept;
#endif
  std::uint64_t fingerprint() const noexcept;
  bool operator==(on_bytes const&) const = default;
};

#if SLIP == 1
void run(synod::sharded_options const& options) { synod::sharded_service<bank> node{options}; }
#elif SLIP == 2
void run(synod::service_options const& options) {
  synod::service<database> node{options, synod::open_database<database>()};
}
#elif SLIP == 3
void run(synod::service_options const& options) { synod::service<on_bytes> node{options}; }
#else
static_assert(std::same_as<decltype(synod::detail::find_in_machine<synod::detail::machine_check,
                                                                   synod::coordination::machine>()),
                           synod::detail::no_finding>);
static_assert(sizeof(synod::sharded_service<bank>) != 0 && sizeof(synod::service<database>) != 0 &&
              sizeof(synod::service<on_bytes>) != 0);
#endif
