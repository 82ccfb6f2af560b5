// SPDX-License-Identifier: BSL-1.0
// The user's state machine in one shard, and its images for backup and restore. No locking.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/machine/detail/session_history.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/replay/captured_image.hpp"
#include "synod/runtime/shard/machine/shard_versions.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

enum class hook_phase : std::uint8_t { prepare, commit, abort };
constexpr char const* hook_name(hook_phase phase) noexcept {
  return phase == hook_phase::prepare  ? "prepare"
         : phase == hook_phase::commit ? "commit"
                                       : "abort";
}
/// Runs the user's hook for an encoded command. `prepare` responds as `apply` does.
using hook_runner = std::size_t (*)(any_machine&, hook_phase, context const&, transaction,
                                    byte_view command, std::span<std::byte> out) noexcept;

struct shard_image {
  instant expires{};
  log_index created{};
  byte_string bytes{};  ///< an `image_header` and the saved state machine
};
struct shard_machine_data {
  bool is_used = false;
  // After a restore, time continues from that of the image. Without an era, so do indexes.
  std::uint64_t index_offset = 0;
  instant restored_at{};
  instant image_time{};
  std::map<std::uint64_t, shard_image> images{};
};
/// A decoded image. A shard has at most one.
struct staged_image {
  struct details {
    std::uint64_t number = 0;
    instant expires{};
    image_header header{};
    bool is_prepared = false;  ///< a transaction is loading it, so it cannot be dropped
  };
  details about;
  any_machine user;
};
struct shard_config {
  group_id shard = 0;
  std::uint32_t shards = 0;
  transaction_limits limits{};
  hook_runner run_hook = nullptr;
  std::span<detail::call_type const> calls{};  ///< only their numbers and flags
  shard_versions versions{};
  std::uint8_t awaits_restore = 0;  ///< listed as a limit, so that the log records it
};

/// While it exists, a query that waits on keys also waits for a load, which may change any of them.
class load_wait_scope final : detail::wake_sink {
 public:
  static constexpr wake_key loads{UINT64_MAX - 2};

  load_wait_scope() noexcept {
    if (outer_ != nullptr) detail::current_wake_sink = this;
  }
  load_wait_scope(load_wait_scope const&) = delete;
  load_wait_scope& operator=(load_wait_scope const&) = delete;
  ~load_wait_scope() {
    detail::current_wake_sink = outer_;
    if (is_keyed_) outer_->wait_on(loads, loads);
  }

 private:
  void wake(wake_key space, wake_key key) noexcept override { outer_->wake(space, key); }
  void wait_on(wake_key space, wake_key key) noexcept override {
    is_keyed_ = true;
    outer_->wait_on(space, key);
  }
  void wait_on_range(wake_key space, wake_key first, wake_key end) noexcept override {
    is_keyed_ = true;
    outer_->wait_on_range(space, first, end);
  }

  detail::wake_sink* outer_ = detail::current_wake_sink;
  bool is_keyed_ = false;
};

class shard_machine {
 public:
  shard_machine(shard_config const& config, any_machine user, shard_machine_data data = {},
                std::optional<staged_image> staged = {})
      : config_(config),
        user_(std::move(user)),
        data_(std::move(data)),
        staged_(std::move(staged)) {}

  shard_config const& config() const noexcept { return config_; }
  any_machine const& user() const noexcept { return user_; }
  shard_machine_data const& data() const noexcept { return data_; }
  std::optional<staged_image> const& staged() const noexcept { return staged_; }
  image_header header_at(context const& in) const {
    context const at = shifted(in);
    return {.shard = config_.shard, .shards = config_.shards, .index = at.index, .now = at.now};
  }
  std::uint64_t loaded_era() const noexcept { return loaded_era_; }
  /// A load has already told the user's machine.
  void era_began(context const& in, era const& begun) noexcept {
    if (begun.floor != loaded_era_) user_.era_began(shifted(in), begun);
  }

  /// Sets the date by the time of the user's machine, which differs from the shard's.
  detail::date_scope date_scope() const noexcept {
    detail::logged_date date = detail::current_date;
    if (date.unix_ms != 0) date.now = shifted({{}, date.now, {}}).now;
    return detail::date_scope{date};
  }

  bool awaits_restore() const noexcept { return config_.awaits_restore != 0 && !data_.is_used; }

  void configure(transaction_limits const& limits, bool for_restore) {
    config_.limits = limits;
    config_.awaits_restore = for_restore ? 1 : 0;
  }
  void set_original(std::shared_ptr<machine_versions const> original) {
    config_.versions.set_original(std::move(original));
    config_.versions.assume_original(user_);
  }
  result<any_machine> restored_user(byte_view saved) const {
    auto user = user_.restored(saved);
    if (user) config_.versions.assume_original(*user);
    return user;
  }
  error halted() const noexcept {
    if (undecodable_.code != errc::ok) return undecodable_;
    if (!needs_retired_call_) return user_.halted();
    return {errc::unknown,
            "machine: the log contains a call that this program has retired: stop its callers, "
            "start the previous program, and upgrade to a higher `version` first"};
  }
  void visit_limits(limit_visitor const& visit) {
    transaction_limits& limits = config_.limits;
    visit("transactions.max_transactions", limits.max_transactions);
    // The results and their lengths must fit `max_group_response_bytes`.
    visit("transactions.max_operations", limits.max_operations, 1, 16'000);
    visit("transactions.max_result_bytes", limits.max_result_bytes, 1024, 1U << 20);
    visit("transactions.max_images", limits.max_images);
    visit("transactions.max_image_bytes", limits.max_image_bytes);
    visit("transactions.image_ttl_ms", limits.image_ttl, 1000);
    visit("shard.awaits_restore", config_.awaits_restore, 0, config_.awaits_restore);
    if (!awaits_restore()) return user_.visit_limits(visit);
    // The backup is going to replace these, so they accept no change.
    detail::change_limits(user_, [&](detail::limit_view one) {
      visit(one.name, one.value, one.value, one.value);
      return one.value;
    });
  }
  /// A result that grows causes a snapshot. A higher `version` does so too, because a node takes
  /// none when it stops, and could otherwise never retire a call that is in its log.
  std::size_t store_all_members(bool is_on) {
    if (staged_) staged_->user.store_all_members(is_on);
    return user_.store_all_members(is_on) + shard_versions::logged_rules(user_);
  }

  std::size_t apply_announcement(context const& in, byte_view entry, std::span<std::byte> out) {
    return user_.apply(shifted(in), entry, out);
  }
  std::size_t apply(context const& in, byte_view command, std::span<std::byte> out) {
    if (awaits_restore()) return write_status(call_status::shard_unavailable, out);
    data_.is_used = true;
    std::size_t const size = user_.apply(shifted(in), command, out);
    // Its own message advises a clean shutdown, which takes no snapshot here.
    if (size == 1 && user_.halted().code != errc::ok && config_.versions.has_retired(command))
      needs_retired_call_ = true;
    if (size == 1 && !user_.has_agreed()) halt_if_undecodable(in, command);
    return size;
  }
  std::size_t query(byte_view call, std::span<std::byte> out) const {
    if (awaits_restore()) return no_answer_yet;
    if (data_.is_used) return user_.query(call, out);
    load_wait_scope const scope;
    return user_.query(call, out);
  }

  /// Runs the reads, then prepares the writes and moves them to `prepared`. The caller must
  /// `finish` these, also after a failure.
  step_response prepare(context const& in, transaction id, std::vector<shard_operation>& operations,
                        std::vector<shard_operation>& prepared) {
    step_response response{.results = responses(operations.size())};
    std::size_t room = config_.limits.max_result_bytes;
    std::span<std::byte> const out = scratch();
    for (bool const writes : {false, true}) {
      for (std::size_t i = 0; i < operations.size(); ++i) {
        action const what = operations[i].what;
        if (is_write(what) != writes) continue;
        std::size_t const size = start(in, id, operations[i], out);
        if (size == no_answer_yet) return {step_verdict::would_block};
        call_status const why =
            size <= out.size() ? detail::status_in(out.first(size)) : call_status::done;
        if (why != call_status::done) {
          step_response rejection = rejected_step(why);
          // Sessions keep the response, so it must be the same on all replicas.
          if (shard_versions::has_left_old_releases(user_)) rejection.results.resize(i + 1);
          return rejection;
        }
        if (writes) prepared.push_back(std::move(operations[i]));
        if (size > room) {
          return rejected_step(what == action::apply ? call_status::response_too_large
                                                     : call_status::result_too_large);
        }
        room -= size;
        response.results[i].assign(out.data(), out.data() + size);
      }
    }
    return response;
  }
  /// Commits in order, or aborts in reverse order.
  void finish(context const& in, transaction id, std::span<shard_operation const> prepared,
              bool is_committed) {
    hook_phase const phase = is_committed ? hook_phase::commit : hook_phase::abort;
    for (std::size_t i = 0; i < prepared.size(); ++i) {
      shard_operation const& one = prepared[is_committed ? i : prepared.size() - 1 - i];
      if (one.what == action::prepare) {
        needs_retired_call_ = needs_retired_call_ || config_.versions.has_retired(one.call);
        run_hook(phase, in, id, one.call, {});
      }
      if (one.what == action::load && is_committed) commit_load(in, one.call);
      if (one.what == action::load && staged_) staged_->about.is_prepared = false;
      data_.is_used = data_.is_used || is_committed;
    }
  }

  std::optional<instant> user_deadline() const {
    std::optional<instant> const due = user_.next_deadline();
    if (!due) return due;
    return data_.restored_at + (*due - data_.image_time);
  }
  void expire_user(context const& in) { user_.expire(shifted(in).now, shifted(in).index); }
  void expire_images(instant now) {
    std::erase_if(data_.images, [&](auto const& one) { return one.second.expires <= now; });
    if (staged_ && staged_->about.expires <= now) drop(staged_->about.number);
  }
  std::optional<instant> image_deadline() const {
    std::optional<instant> first;
    if (staged_ && !staged_->about.is_prepared) first = staged_->about.expires;
    for (auto const& [number, image] : data_.images)
      first = std::min(first.value_or(image.expires), image.expires);
    return first;
  }

  call_status write(context const& in, write_image const& request) {
    if (data_.is_used) return call_status::already_exists;
    if (request.offset == 0) new_image(in, request.image);
    auto const found = data_.images.find(request.image);
    if (found == data_.images.end()) return call_status::not_found;
    byte_string& bytes = found->second.bytes;
    if (request.offset != bytes.size()) return call_status::sequence_gap;
    if (request.offset + request.bytes.size() > config_.limits.max_image_bytes)
      return call_status::value_too_large;
    bytes.insert(bytes.end(), request.bytes.begin(), request.bytes.end());
    return call_status::done;
  }
  call_status stage(context const& in, stage_image const& request) {
    if (!detail::has_history_rules) return call_status::not_understood;  // as under protocol 8
    if (data_.is_used) return call_status::already_exists;
    if (staged_ && staged_->about.is_prepared) return call_status::busy;
    reply<staged_image> made = request.is_empty ? staged_image{{.header = header_at(in)}, user_}
                                                : decode_image(request.image);
    if (!made) return made.status();
    data_.images.erase(request.image);
    staged_ = *std::move(made);
    staged_->about.number = request.image;
    staged_->about.expires = in.now + config_.limits.image_ttl;
    return call_status::done;
  }
  void drop(std::uint64_t image) {
    data_.images.erase(image);
    if (staged_ && staged_->about.number == image && !staged_->about.is_prepared) staged_.reset();
  }

 private:
  /// Shared by the shards of a thread. A rejection always fits.
  std::span<std::byte> scratch() const {
    thread_local byte_string buffer;
    std::size_t const size = std::max<std::size_t>(config_.limits.max_result_bytes, 3);
    if (buffer.size() < size) buffer.resize(size);
    return {buffer.data(), size};
  }
  context shifted(context in) const {
    // The sessions shift the index only after the entry that loads.
    in.index.value = std::max(in.index.value + data_.index_offset, loaded_era_);
    if (in.session != log_index{}) in.session.value += data_.index_offset;
    in.now = data_.image_time + (in.now - data_.restored_at);
    return in;
  }

  std::size_t start(context const& in, transaction id, shard_operation& one,
                    std::span<std::byte> out) {
    if (awaits_restore() && one.what != action::load)
      return one.what == action::query ? no_answer_yet
                                       : write_status(call_status::shard_unavailable, out);
    if ((one.what == action::query || one.what == action::prepare) && !is_in_force(one.call))
      return write_status(call_status::not_understood, out);
    switch (one.what) {
      case action::query: return query_without_waiting(in, one.call, out);
      case action::capture: return capture(in, one.call, out);
      case action::prepare: return run_hook(hook_phase::prepare, in, id, one.call, out);
      case action::apply: return apply(in, one.call, out);
      case action::load: return write_status(prepare_load(one.call), out);
      case action::none: break;
    }
    return write_status(call_status::done, out);
  }
  std::size_t run_hook(hook_phase phase, context const& in, transaction id, byte_view call,
                       std::span<std::byte> out) {
    byte_string const kept = config_.versions.keep_agreed_members(user_, call);
    if (detail::take_rejection(shifted(in), call))
      return write_status(call_status::not_supported, out);
    std::size_t const size = config_.run_hook(user_, phase, shifted(in), id, call, out);
    if (size == 1) halt_if_undecodable(in, call);
    return size;
  }
  void halt_if_undecodable(context const& in, byte_view call) {
    if (detail::is_checked_command() && config_.versions.is_undecodable(user_, call))
      undecodable_ = detail::undecodable_command(shifted(in), call, user_.types());
  }
  bool is_in_force(byte_view call) {
    using enum shard_versions::call_state;
    auto const state = config_.versions.state_of(user_, call);
    needs_retired_call_ = needs_retired_call_ || state == retired_here;
    return state == in_force;
  }
  std::size_t query_without_waiting(context const& in, byte_view call, std::span<std::byte> out) {
    byte_string const kept = config_.versions.keep_agreed_members(user_, call);
    if (detail::take_rejection(shifted(in), call))
      return write_status(call_status::not_supported, out);
    detail::wake_sink* const sink = std::exchange(detail::current_wake_sink, nullptr);
    std::size_t const size = user_.query(call, out);
    detail::current_wake_sink = sink;
    if (size == 1) halt_if_undecodable(in, call);
    return size;
  }

  byte_string& new_image(context const& in, std::uint64_t image) {
    auto& images = data_.images;
    images.erase(image);
    if (!images.empty() && images.size() >= config_.limits.max_images) {
      images.erase(std::min_element(images.begin(), images.end(), [](auto const& a, auto const& b) {
        return a.second.created < b.second.created;
      }));
    }
    return (images[image] = {in.now + config_.limits.image_ttl, in.index}).bytes;
  }
  std::size_t capture(context const& in, byte_view call, std::span<std::byte> out) {
    auto const buffer = [&](std::uint64_t image) -> byte_string& { return new_image(in, image); };
    return replay::capture(user_, header_at(in), call, config_.limits.max_image_bytes, buffer, out);
  }
  /// The floor is 0 for a load without an era.
  static std::optional<era_load> read_load(detail::byte_reader& from, byte_view call) {
    era_load load;
    if (!from.get(load.image)) return std::nullopt;
    if (from.at() == call.size() || call[from.at()] != std::byte{0}) return load;
    if (from.get(load.marker) && from.get(load.floor) && load.floor != 0) return load;
    return std::nullopt;
  }
  reply<staged_image> decode_image(std::uint64_t image) const {
    auto const found = data_.images.find(image);
    if (found == data_.images.end()) return call_status::not_found;
    byte_view const bytes = found->second.bytes;
    detail::byte_reader from{bytes};
    image_header header;
    if (!from.get(header) || header.format != image_header{}.format)
      return call_status::invalid_argument;
    if (header.shard != config_.shard || header.shards != config_.shards)
      return call_status::wrong_shard;
    auto user = restored_user(bytes.subspan(from.at()));
    if (!user || !config_.versions.admits(*user, user_)) return call_status::invalid_argument;
    return staged_image{{.header = header}, *std::move(user)};
  }
  /// Appends an image that is not staged to `call`, so that the commit does not depend on the
  /// image's lifetime.
  call_status prepare_load(byte_string& call) {
    if (data_.is_used) return call_status::already_exists;
    detail::byte_reader request{call};
    std::optional<era_load> const load = read_load(request, call);
    // Protocol 8 has no eras.
    if (!load || !request.at_end() || (load->floor != 0 && !detail::has_history_rules))
      return call_status::not_found;
    if (load->floor > machine::detail::max_era_floor) return call_status::invalid_argument;
    if (staged_ && staged_->about.number == load->image)
      return std::exchange(staged_->about.is_prepared, true) ? call_status::busy
                                                             : call_status::done;
    if (auto const decoded = decode_image(load->image); !decoded) return decoded.status();
    byte_view const bytes = data_.images.at(load->image).bytes;
    call.insert(call.end(), bytes.begin(), bytes.end());
    return call_status::done;
  }
  void commit_load(context const& in, byte_view call) {
    detail::byte_reader from{call};
    era_load const load = read_load(from, call).value_or(era_load{});
    image_header header;
    if (from.at() == call.size()) {
      SYNOD_EXPECTS(staged_.has_value(), "shard: a prepared image is gone");
      header = staged_->about.header;
      config_.versions.carry_over(user_, staged_->user);
      user_ = std::move(staged_->user);
      staged_.reset();
    } else {
      bool const has_header = from.get(header);
      auto loaded = restored_user(call.subspan(from.at()));
      SYNOD_EXPECTS(has_header && loaded, "shard: a prepared image can no longer be decoded");
      config_.versions.carry_over(user_, *loaded);
      user_ = *std::move(loaded);
    }
    data_.index_offset = load.floor == 0 ? header.index.value : 0;
    data_.restored_at = in.now;
    data_.image_time = header.now;
    drop(load.image);
    in.wake(load_wait_scope::loads, load_wait_scope::loads);
    config_.awaits_restore = 0;
    loaded_era_ = load.floor;
    if (load.floor != 0) user_.era_began(shifted({in.index, in.now, {}}), {load.floor});
  }

  shard_config config_;
  any_machine user_;
  shard_machine_data data_;
  std::optional<staged_image> staged_;
  std::uint64_t loaded_era_ = 0;
  error undecodable_;
  bool needs_retired_call_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
