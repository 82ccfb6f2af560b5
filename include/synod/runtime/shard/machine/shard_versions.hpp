// SPDX-License-Identifier: BSL-1.0
// The version of the user's state machine that is in force in one shard.
//
// Until its log names a version, a shard has the one that the service was created with. A later
// program assumes that one, and leaves it out of what it saves, so that all replicas save the same
// bytes. The entries that name a version are the announcements of
// machine/detail/agreed_version.hpp.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/call_translation.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/replay/schemaless_shard.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class shard_versions {
 public:
  /// One announcement stands for all nodes, whose programs the leader knows from the handshakes.
  static constexpr node_id all_nodes{1};

  enum class call_state : std::uint8_t {
    in_force,
    rejected,
    retired_here,  ///< other replicas execute it
  };

  shard_versions() = default;
  explicit shard_versions(machine_versions known)
      : known_(std::make_shared<machine_versions const>(std::move(known))) {}

  /// Null: the service was created with this program's state machine.
  void set_original(std::shared_ptr<machine_versions const> original) noexcept {
    original_ = std::move(original);
  }
  /// For every state that is created or restored.
  void assume_original(any_machine& user) const {
    if (original_ && !user.has_agreed()) execute(user, announcement(assumed, *original_, true));
  }

  /// Whether all replicas are of a release from the `evolution_version` on.
  static bool has_left_old_releases(any_machine const& user) noexcept {
    return !user.has_agreed() || user.agreed().in_force.has_names();
  }
  static bool is_logged(any_machine const& user) noexcept {
    return user.has_agreed() && !is_assumed(user);
  }
  /// Puts `versions` in force if it `raises`. Otherwise only its retired calls count.
  static byte_string announcement(node_id from, machine_versions const& versions, bool raises) {
    std::vector<node_id> nodes{from};
    if (!raises) nodes.emplace_back();  // as `version_announcer` does
    return detail::announcement_of(from, std::move(nodes), versions);
  }
  /// No `data_request` begins like one.
  static bool is_announcement(byte_view command) noexcept {
    auto const number = decode_prefix<detail::call_number>(command);
    return number && number->first == detail::announcement_number;
  }

  /// For the calls of transactions, which do not pass through `typed_machine::apply`.
  call_state state_of(any_machine const& user, byte_view call) const noexcept {
    auto const number = decode_prefix<detail::call_number>(call);
    if (!number || !user.has_agreed()) return call_state::in_force;
    agreed_version const& agreed = user.agreed(number->first / detail::numbers_per_list);
    std::size_t const place = number->first % detail::numbers_per_list;
    struct_layout const* const own = find_call(*known_, number->first);
    if (own == nullptr || place >= agreed.in_force.calls.size() || agreed.is_retired(place))
      return call_state::rejected;
    if (own->is_retired) return call_state::retired_here;
    if (detail::has_grown(roles_in(agreed.in_force, call)) && !is_described(call))
      return call_state::rejected;
    byte_view const members = call.subspan(sizeof(detail::call_number));
    if (detail::type_view const type = agreed_type(user, call))
      return type.kind() == detail::type_kind::any || detail::scan_call(members, type)
                 ? call_state::in_force
                 : call_state::rejected;
    return replay::fits_layout(members, own_type(call), agreed.in_force.calls[place])
               ? call_state::in_force
               : call_state::rejected;
  }
  /// Makes `call` refer to the result, if it has unused members that some replica lacks. The
  /// version may have risen since it was prepared, so further members count only as far as they are
  /// valid.
  byte_string keep_agreed_members(any_machine const& user, byte_view& call) const {
    detail::type_view const type = user.has_agreed() ? agreed_type(user, call) : own_type(call);
    byte_string kept;
    if (is_described(call)) return kept;
    for (std::size_t count = type.children() + 1;
         type.kind() == detail::type_kind::open && count-- != 0;) {
      auto const scanned =
          detail::scan_call(call.subspan(sizeof(detail::call_number)), type, count);
      if (!scanned && user.has_agreed()) continue;
      if (scanned && call[sizeof(detail::call_number) + scanned->head.size() - 1] !=
                         std::byte{scanned->head.count})
        call = kept = encode_scanned(call, type, *scanned);
      break;
    }
    return kept;
  }
  /// Whether the call has the types that are in force, although this program cannot decode it.
  bool is_undecodable(any_machine const& user, byte_view call) const {
    detail::type_view const type = user.has_agreed() ? agreed_type(user, call) : own_type(call);
    bool const is_translated = is_described(call) || (user.has_agreed() && user.describes_calls());
    return type && !has_retired(call) && !is_translated &&
           detail::scan_call(call.subspan(sizeof(detail::call_number)), type) &&
           user.completed(call).empty();
  }
  /// Of a prepared call. Once its structs have grown, it cannot be read unless it is described.
  static bool lacks_members(any_machine const& user, byte_view call,
                            machine_versions const& next) noexcept {
    detail::type_view const type = type_in(next, call);
    if (type.kind() != detail::type_kind::open) return false;
    std::size_t const list = detail::number_of_call(call) / detail::numbers_per_list;
    if (!is_described(call) &&
        detail::has_larger_struct(roles_in(next[list], call),
                                  roles_in(user.agreed(list).in_force, call)))
      return true;
    detail::call_head head;
    return head.get(call.subspan(sizeof(detail::call_number))) && head.count < type.children();
  }
  /// Of the response of `prepare`, as far as all replicas know it.
  static std::size_t vote_members(any_machine const& user, byte_view call) noexcept {
    detail::type_view const type = agreed_type(user, call, detail::call_role::vote);
    return type.kind() != detail::type_kind::any ? type.children() : detail::all_members;
  }
  bool has_retired(byte_view call) const noexcept {
    auto const number = decode_prefix<detail::call_number>(call);
    struct_layout const* const own = number ? find_call(*known_, number->first) : nullptr;
    return own != nullptr && own->is_retired;
  }

  /// Whether this program has a call, a member or a `version` that is not in force.
  bool is_upgrading(any_machine const& user) const {
    if (!user.has_agreed()) return false;
    machine_versions current = in_force(user);
    for (std::size_t n = 0; n < current.size(); ++n) {
      for (std::size_t call = 0; call < current[n].calls.size(); ++call)
        current[n].calls[call].is_retired = user.agreed(n).is_retired(call);
    }
    return !extends(current, *known_);
  }

  /// Whether all replicas of the shard with the state `current` can read `image`.
  bool admits(any_machine const& image, any_machine const& current) const {
    return !is_logged(image) || extends(in_force(current), in_force(image));
  }
  /// A backup replaces the state, but not the version.
  void carry_over(any_machine const& current, any_machine& image) const {
    if (!detail::has_history_rules || (!is_logged(current) && !is_logged(image))) return;
    execute(image, announcement(all_nodes, in_force(current), true));
    if (!is_logged(current)) return;
    machine_versions offered;
    for (std::size_t n = 0; n < lists_of(current); ++n)
      offered.push_back(current.agreed(n).heard.front().known);
    execute(image, announcement(all_nodes, offered, false));
  }

  /// Grows whenever the machine or a part gets a higher `version` through the log.
  static std::size_t logged_rules(any_machine const& user) noexcept {
    std::size_t sum = 0;
    for (std::size_t n = 0; is_logged(user) && n < lists_of(user); ++n)
      sum += user.agreed(n).in_force.rules;
    return sum;
  }

  /// As `user.save`, without a version that is only assumed.
  static void save(any_machine const& user, byte_string& out) {
    auto const start = static_cast<std::ptrdiff_t>(out.size());
    user.save(out);
    if (!is_assumed(user)) return;
    out.resize(out.size() - part_version_bytes(user));
    byte_string const none = to_bytes(agreed_version{});
    auto const end = start + static_cast<std::ptrdiff_t>(encoded_size(user.agreed()));
    out.erase(std::copy(none.begin(), none.end(), out.begin() + start), out.begin() + end);
  }
  static void write_to(any_machine const& user, detail::chunk_writer& to) {
    if (!is_assumed(user)) return user.write_to(to);
    to.copy(to_bytes(agreed_version{}));
    std::size_t skip = encoded_size(user.agreed());
    std::uint64_t left = user.saved_size() - skip - part_version_bytes(user);
    auto middle = [&](byte_view chunk) {
      std::size_t const first = std::min(skip, chunk.size());
      auto const count =
          static_cast<std::size_t>(std::min<std::uint64_t>(left, chunk.size() - first));
      skip -= first;
      left -= count;
      to.copy(chunk.subspan(first, count));
      return !to.is_stopped();
    };
    detail::chunk_writer whole{&middle};
    user.write_to(whole);
    whole.flush();
  }
  static std::uint64_t saved_size(any_machine const& user) {
    if (!is_assumed(user)) return user.saved_size();
    return user.saved_size() + encoded_size(agreed_version{}) - encoded_size(user.agreed()) -
           part_version_bytes(user);
  }

 private:
  static constexpr node_id assumed{2};

  static detail::type_view agreed_type(
      any_machine const& user, byte_view call,
      detail::call_role role = detail::call_role::request) noexcept {
    std::size_t const number = detail::number_of_call(call);
    return detail::type_of_call(
        detail::schema_of(user.agreed(number / detail::numbers_per_list).in_force),
        number % detail::numbers_per_list, role);
  }
  static bool is_described(byte_view call) noexcept {
    return detail::call_translation::may_be_described(call);
  }
  static detail::type_view roles_in(machine_version const& version, byte_view call) noexcept {
    return detail::schema_of(version).child(1 + detail::number_of_call(call) %
                                                    detail::numbers_per_list);
  }
  detail::type_view own_type(byte_view call) const noexcept {
    return known_ ? type_in(*known_, call) : detail::type_view{};
  }
  static detail::type_view type_in(machine_versions const& versions, byte_view call) noexcept {
    std::size_t const list = detail::number_of_call(call) / detail::numbers_per_list;
    if (list >= versions.size()) return {};
    return detail::type_of_call(detail::schema_of(versions[list]),
                                detail::number_of_call(call) % detail::numbers_per_list);
  }
  static bool is_assumed(any_machine const& user) noexcept {
    return user.has_agreed() && user.agreed().heard.front().node == assumed;
  }
  static std::size_t lists_of(any_machine const& user) noexcept {
    std::size_t count = 0;
    while (!user.agreed(count).heard.empty()) ++count;
    return count;
  }
  /// They follow the state, whereas the machine's own version precedes it.
  static std::size_t part_version_bytes(any_machine const& user) {
    std::size_t sum = 0;
    for (std::size_t n = 1; n < lists_of(user); ++n) sum += encoded_size(user.agreed(n));
    return sum;
  }
  static void execute(any_machine& user, byte_view entry) noexcept {
    user.apply(context{}, entry, {});
  }
  machine_versions in_force(any_machine const& user) const {
    if (!user.has_agreed()) return *known_;
    machine_versions all;
    for (std::size_t n = 0; n < lists_of(user); ++n) all.push_back(user.agreed(n).in_force);
    return all;
  }

  std::shared_ptr<machine_versions const> known_;
  std::shared_ptr<machine_versions const> original_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
