// SPDX-License-Identifier: BSL-1.0
// The log of a service's node: a store of any type, chosen while the program runs.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/service/detail/narrow_reads.hpp"
#include "synod/store/detail/store_hooks.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI {

/// What a node wants of its store beside the log: who it is among disks (`incarnation`, drawn when
/// it was founded), and a few notes, which are on disk once `sync` has returned.
template <class S>
concept node_store = snapshot_store<S> && fallible_store<S> &&
                     requires(S& store, S const& same, std::string_view text) {
                       { same.incarnation() } -> std::same_as<std::uint64_t>;
                       { same.note(text) } -> std::same_as<std::optional<std::string>>;
                       { store.put_note(text, text) };
                       { store.sync() } -> std::same_as<error>;
                       { same.last_error() } -> std::same_as<std::string>;
                     };

namespace detail {
template <class S>
consteval store_hook::id missing_node_store_member() {
  if constexpr (node_store<S>) {
    return store_hook::none;
  } else if constexpr (!snapshot_store<S>) {
    return missing_snapshot_member<S>();
  } else {
    return fallible_store<S> ? store_hook::bad_notes : store_hook::failure;
  }
}
template <class S>
using node_store_finding =
    first_finding<log_store_finding<S>, finding_of<missing_node_store_member<S>(), S>>;
}  // namespace detail

/// A `node_store` behind one type, so that what is built on it is compiled once. Refers to the
/// store; empty until it is given one.
class any_log : public completes_writes, public detail::narrow_reads<any_log> {
 public:
  any_log() = default;
  template <class Store>
  explicit any_log(std::shared_ptr<Store> store) {
    using finding = detail::node_store_finding<Store>;
    static_assert(sizeof(typename finding::report) != 0);
    if constexpr (std::same_as<finding, detail::no_finding>)
      store_ = std::make_unique<held<Store>>(std::move(store));
  }

  explicit operator bool() const noexcept { return store_ != nullptr; }

  /// How many members the store can hold.
  std::size_t max_members() const noexcept { return store_->max_members(); }

  result<log_position> bootstrap(membership const& who) { return store_->bootstrap(who); }
  /// As `recover` has said.
  life current_life() const noexcept { return life_; }
  void write(log_batch const& batch, payload entries, write_id id) noexcept {
    store_->write(batch, entries, id);
  }
  std::optional<completion> poll(instant now) noexcept { return store_->poll(now); }
  std::optional<instant> next_completion() const noexcept { return store_->next_completion(); }
  std::optional<failed_write> failure() const noexcept { return store_->failure(); }

  std::optional<entry_run> run_at(log_index i) const noexcept { return store_->run_at(i); }
  log_position base() const noexcept { return store_->base(); }
  log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept {
    return store_->fits(first, last, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return store_->bytes_of(first, last);
  }
  std::optional<payload> read(entry_run const& which) const noexcept { return store_->read(which); }

  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset = 0) noexcept {
    wide().keep_snapshot(info, bytes, offset);
  }
  /// What `keep_snapshot` was given of a snapshot that has not replaced the current one yet.
  std::uint64_t unfinished_snapshot_bytes() const noexcept {
    auto const current = store_->snapshot();
    return current && current->at.index >= kept_at_ ? 0 : kept_bytes_;
  }
  /// Free space on the store's volume; empty if unknown. Optional for a store.
  std::optional<std::uint64_t> available_bytes() const { return store_->available_bytes(); }
  std::optional<std::span<std::byte const>> read_snapshot(
      snapshot_chunk const& part) const noexcept {
    return store_->read_snapshot(part);
  }
  /// Of what `keep_snapshot` was given; 0 where the store does not tell.
  std::size_t unwritten_snapshot_parts() const noexcept {
    return store_->unwritten_snapshot_parts();
  }
  void compact(log_index upto) noexcept { store_->compact(upto); }
  void committed(log_index upto) noexcept { store_->committed(upto); }

  std::uint64_t incarnation() const { return store_->incarnation(); }
  std::optional<std::string> note(std::string_view name) const { return store_->note(name); }
  void put_note(std::string_view name, std::string_view text) { store_->put_note(name, text); }
  error sync() { return store_->sync(); }
  std::string last_error() const { return store_->last_error(); }

  /// The functions whose types depend on the capacity, for groups of any size.
  template <class Log>
  struct wide_access {
    Log& log;

    result<log_position> bootstrap(detail::wide_membership const& who) const {
      return log.store_->bootstrap(who);
    }
    result<basic_recovered_log<largest_group_size>> recover() const {
      auto found = log.store_->recover();
      if (found) log.life_ = found->life;
      return found;
    }
    void write(detail::wide_log_batch const& batch, payload entries, write_id id) const noexcept {
      log.store_->write(batch, entries, id);
    }
    auto configuration_before(log_index i) const noexcept {
      return log.store_->configuration_before(i);
    }
    void keep_snapshot(detail::wide_snapshot_info const& info, std::span<std::byte const> bytes,
                       std::uint64_t offset) const noexcept {
      log.kept_at_ = info.at.index;
      log.kept_bytes_ = offset + bytes.size();
      log.store_->keep_snapshot(info, bytes, offset);
    }
    void keep_snapshot(detail::wide_snapshot_info const& info, std::span<std::byte const> bytes,
                       std::uint64_t offset, detail::replaces_same_index) const noexcept {
      log.store_->replace_snapshot(info, bytes, offset);
    }
    /// Before `recover`. Optional for a store.
    detail::received_prefix resume_snapshot() const { return log.store_->resume_snapshot(); }
    bool can_replace_snapshot() const noexcept { return log.store_->can_replace_snapshot(); }
    auto snapshot() const noexcept { return log.store_->snapshot(); }
  };
  wide_access<any_log> wide() noexcept { return {*this}; }
  wide_access<any_log const> wide() const noexcept { return {*this}; }

 private:
  using wide_recovered_log = basic_recovered_log<largest_group_size>;

  struct face {
    virtual std::size_t max_members() const noexcept = 0;
    virtual ~face() = default;
    virtual result<log_position> bootstrap(detail::wide_membership const&) = 0;
    virtual result<wide_recovered_log> recover() = 0;
    virtual void write(detail::wide_log_batch const&, payload, write_id) noexcept = 0;
    virtual std::optional<completion> poll(instant) noexcept = 0;
    virtual std::optional<instant> next_completion() const noexcept = 0;
    virtual std::optional<failed_write> failure() const noexcept = 0;
    virtual std::optional<entry_run> run_at(log_index) const noexcept = 0;
    virtual log_position base() const noexcept = 0;
    virtual log_index fits(log_index, log_index, std::uint64_t) const noexcept = 0;
    virtual std::uint64_t bytes_of(log_index, log_index) const noexcept = 0;
    virtual std::optional<detail::wide_configuration> configuration_before(
        log_index) const noexcept = 0;
    virtual std::optional<payload> read(entry_run const&) const noexcept = 0;
    virtual void keep_snapshot(detail::wide_snapshot_info const&, std::span<std::byte const>,
                               std::uint64_t) noexcept = 0;
    virtual detail::received_prefix resume_snapshot() = 0;
    virtual bool can_replace_snapshot() const noexcept = 0;
    virtual void replace_snapshot(detail::wide_snapshot_info const&, std::span<std::byte const>,
                                  std::uint64_t) noexcept = 0;
    virtual std::optional<detail::wide_snapshot_info> snapshot() const noexcept = 0;
    virtual std::optional<std::span<std::byte const>> read_snapshot(
        snapshot_chunk const&) const noexcept = 0;
    virtual std::size_t unwritten_snapshot_parts() const noexcept = 0;
    virtual std::optional<std::uint64_t> available_bytes() const = 0;
    virtual void compact(log_index) noexcept = 0;
    virtual void committed(log_index) noexcept = 0;
    virtual std::uint64_t incarnation() const = 0;
    virtual std::optional<std::string> note(std::string_view) const = 0;
    virtual void put_note(std::string_view, std::string_view) = 0;
    virtual error sync() = 0;
    virtual std::string last_error() const = 0;
  };

  template <class Store>
  struct held final : face {
    explicit held(std::shared_ptr<Store> which) : store(std::move(which)) {}

    result<log_position> bootstrap(detail::wide_membership const& who) override {
      if (who.members.size() > max_members()) return detail::group_too_large(who.members.size());
      return store->bootstrap(who);
    }
    std::size_t max_members() const noexcept override { return member_capacity_of<Store>; }
    result<wide_recovered_log> recover() override {
      auto const found = store->recover();
      if (!found) return found.error();
      return detail::with_capacity(*found, recovered);
    }
    void write(detail::wide_log_batch const& batch, payload entries,
               write_id id) noexcept override {
      if (batch.who && batch.who->members.size() > max_members() && !rejected)
        rejected = failed_write{id, detail::group_too_large(batch.who->members.size())};
      if (!rejected) store->write(batch, entries, id);
    }
    std::optional<completion> poll(instant now) noexcept override { return store->poll(now); }
    std::optional<instant> next_completion() const noexcept override {
      return store->next_completion();
    }
    std::optional<failed_write> failure() const noexcept override {
      return rejected ? rejected : store->failure();
    }
    std::optional<entry_run> run_at(log_index i) const noexcept override {
      return store->run_at(i);
    }
    log_position base() const noexcept override { return store->base(); }
    log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept override {
      return store->fits(first, last, bytes);
    }
    std::uint64_t bytes_of(log_index first, log_index last) const noexcept override {
      return store->bytes_of(first, last);
    }
    std::optional<detail::wide_configuration> configuration_before(
        log_index i) const noexcept override {
      return store->configuration_before(i);
    }
    std::optional<payload> read(entry_run const& which) const noexcept override {
      return store->read(which);
    }
    void keep_snapshot(detail::wide_snapshot_info const& info, std::span<std::byte const> bytes,
                       std::uint64_t offset) noexcept override {
      store->keep_snapshot(info, bytes, offset);
    }
    detail::received_prefix resume_snapshot() override {
      detail::received_prefix kept;
      if constexpr (requires { store->resume_snapshot(kept); }) store->resume_snapshot(kept);
      return kept;
    }
    static constexpr bool can_replace = requires(Store& one, detail::wide_snapshot_info info) {
      one.keep_snapshot(info, std::span<std::byte const>{}, 0, detail::replaces_same_index{});
    };
    bool can_replace_snapshot() const noexcept override { return can_replace; }
    void replace_snapshot([[maybe_unused]] detail::wide_snapshot_info const& info,
                          [[maybe_unused]] std::span<std::byte const> bytes,
                          [[maybe_unused]] std::uint64_t offset) noexcept override {
      if constexpr (can_replace)
        store->keep_snapshot(info, bytes, offset, detail::replaces_same_index{});
    }
    std::optional<detail::wide_snapshot_info> snapshot() const noexcept override {
      return store->snapshot();
    }
    std::optional<std::span<std::byte const>> read_snapshot(
        snapshot_chunk const& part) const noexcept override {
      return store->read_snapshot(part);
    }
    std::size_t unwritten_snapshot_parts() const noexcept override {
      if constexpr (requires { store->unwritten_snapshot_parts(); })
        return store->unwritten_snapshot_parts();
      return 0;
    }
    std::optional<std::uint64_t> available_bytes() const override {
      if constexpr (detail::knows_free_space<Store>) return store->available_bytes();
      return std::nullopt;
    }
    void compact(log_index upto) noexcept override { store->compact(upto); }
    void committed([[maybe_unused]] log_index upto) noexcept override {
      if constexpr (detail::takes_commit_hints<Store>) store->committed(upto);
    }
    std::uint64_t incarnation() const override { return store->incarnation(); }
    std::optional<std::string> note(std::string_view name) const override {
      return store->note(name);
    }
    void put_note(std::string_view name, std::string_view text) override {
      store->put_note(name, text);
    }
    error sync() override { return store->sync(); }
    std::string last_error() const override { return store->last_error(); }

    std::shared_ptr<Store> store;
    std::vector<detail::wide_configuration> recovered;
    std::optional<failed_write> rejected;
  };

  std::unique_ptr<face> store_;
  life life_;
  log_index kept_at_;
  std::uint64_t kept_bytes_ = 0;
};

static_assert(snapshot_store<any_log> && fallible_store<any_log>);

/// The note that names the protocol of a log, once a node has started on it.
inline constexpr std::string_view protocol_note = "protocol";
/// What that note says of a core: its `name`, or nothing.
template <class Core>
std::string name_of_protocol() {
  if constexpr (requires { Core::name; }) return Core::name;
  return {};
}
/// The note by which nodes know that they are of one cluster.
inline constexpr std::string_view founders_note = "founders";
/// Not empty: another node has met a later state of this disk. `go_on_alone` empties it.
inline constexpr std::string_view old_copy_note = "old copy";
namespace detail {
/// The cluster ID in decimal, then the rest of a `cluster_history`.
inline constexpr std::string_view history_note = "history";
/// The latest `member_table` (runtime/plain/member_table.hpp) that is known to be committed.
inline constexpr std::string_view members_note = "members";
/// Not empty: this node met another history of its cluster. `go_on_alone` empties it.
inline constexpr std::string_view conflict_note = "history conflict";
}  // namespace detail
/// The note by which a node knows the disk of another one again.
inline std::string incarnation_note(node_id peer) {
  return "incarnation of node " + std::to_string(peer.value);
}

/// What a log is told when it is opened.
struct log_opening {
  std::string cluster;
  node_id node;
  std::uint64_t entropy = 0;          ///< 64 random bits, for what is drawn when it is founded
  std::function<void()> on_progress;  ///< from any thread: completions or a failure can be had
};

}  // namespace synod::inline SYNOD_ABI
