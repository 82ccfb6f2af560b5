// SPDX-License-Identifier: BSL-1.0
// Rewrites typed calls on their way into a log, so that every replica reads the same values.
// An empty result always means that nothing changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/call_translation.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/runtime/calls/proposal_filter.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `scanned` is of `call`, and `type` its type.
inline std::vector<std::byte> encode_scanned(std::span<std::byte const> call,
                                             detail::type_view type,
                                             detail::scanned_call const& scanned) {
  bool const is_struct = type.kind() == detail::type_kind::open;
  std::vector<std::byte> bytes(sizeof(detail::call_number) + (is_struct ? scanned.head.size() : 0));
  detail::byte_writer to{bytes.data()};
  to.put(static_cast<detail::call_number>(detail::number_of_call(call)));
  if (is_struct) scanned.head.put(to);
  bytes.insert(bytes.end(), scanned.members.begin(), scanned.members.end());
  if (!is_struct && scanned.head.form != detail::call_form::trimmed)
    bytes.push_back(static_cast<std::byte>(scanned.head.form));
  return bytes;
}

/// What a node makes of the calls that it proposes. `Machine` is an `any_machine`.
template <class Machine>
struct call_adapter {
  call_catalog const& calls;
  Machine const& machine;
  std::size_t max_bytes = SIZE_MAX;
  bool may_be_behind = true;           ///< otherwise a machine without a version has this program's
  mutable bool has_described = false;  ///< nodes of 0.3.0 cannot read the result

  /// Supplies the members that an older caller has left out. A call with invalid keys loses all its
  /// members, so that no later program takes it for one that was executed; so does one that
  /// outgrows `max_bytes`. Describes it unless its nested structs have always been this program's.
  std::vector<std::byte> operator()(std::span<std::byte const> call) const {
    call_catalog::entry const* const found = calls.find(call);
    if (found == nullptr) return {};
    bool const is_described = found->type.kind() == detail::type_kind::open &&
                              detail::call_translation::may_be_described(call);
    if (is_described || (found->has_structs && describes_calls())) [[unlikely]]
      return described(*found, call, is_described);
    return completed(*found, call);
  }
  /// The same for a query, which needs no further members.
  std::vector<std::byte> query(std::span<std::byte const> call) const {
    bool const is_described = detail::call_translation::may_be_described(call);
    if (!is_described && !describes_calls()) return {};
    call_catalog::entry const* const found = calls.find(call);
    if (found == nullptr || found->type.kind() != detail::type_kind::open) return {};
    return described(*found, call, is_described);
  }

  bool describes_calls() const noexcept {
    return machine.describes_calls() && (may_be_behind || machine.has_agreed());
  }
  std::vector<std::byte> described(call_catalog::entry const& found,
                                   std::span<std::byte const> call, bool is_described) const {
    std::size_t const number = detail::number_of_call(call);
    detail::type_view const agreed =
        detail::schema_of(machine.agreed(number / detail::numbers_per_list).in_force)
            .child(1 + number % detail::numbers_per_list);
    bool const is_settled = (machine.has_agreed() || !found.has_users_structs) &&
                            !detail::has_grown(agreed) &&
                            !detail::structs_differ(found.roles, agreed);
    if (!is_described && (is_settled || !found.has_structs)) return completed(found, call);
    detail::call_head head;
    std::vector<std::byte> whole = machine.completed(call);
    if (!whole.empty() && head.get(call.subspan(sizeof(detail::call_number)))) {
      whole[sizeof(detail::call_number) + 1] = std::byte{head.used};
      whole = detail::described_call(whole, *found.node, agreed.child());
      has_described = true;
    }
    if (whole.empty() || whole.size() > max_bytes) return {call[0], call[1]};
    return whole;
  }
  std::vector<std::byte> completed(call_catalog::entry const& found,
                                   std::span<std::byte const> call) const {
    detail::call_head head;
    if (found.members != 0 && !head.get(call.subspan(sizeof(detail::call_number)))) return {};
    bool const is_short = head.count < found.members;
    if (!is_short && !found.has_keys) return {};
    std::vector<std::byte> whole = machine.completed(call);
    if (whole.empty() || (is_short && whole.size() > max_bytes)) return {call[0], call[1]};
    if (!is_short) return {};
    if (head.form == detail::call_form::trimmed) head.form = detail::call_form::completed;
    head.count = static_cast<std::uint8_t>(found.members);
    detail::byte_writer to{whole.data() + sizeof(detail::call_number)};
    head.put(to);
    return whole;
  }
};

/// Replaces parts of `original` that follow their length, from front to back.
class field_editor {
 public:
  explicit field_editor(std::span<std::byte const> original) noexcept : rest_(original) {}

  void replace(std::span<std::byte const> field, std::vector<std::byte> const& by) {
    if (by.empty()) return;
    edited_.insert(edited_.end(), rest_.data(), field.data() - sizeof(detail::length_field));
    machine::detail::append(edited_, std::span{by});
    rest_ = rest_.subspan(static_cast<std::size_t>(field.data() - rest_.data()) + field.size());
  }
  std::vector<std::byte> finish() {
    if (!edited_.empty()) edited_.insert(edited_.end(), rest_.begin(), rest_.end());
    return std::move(edited_);
  }

 private:
  std::span<std::byte const> rest_;
  std::vector<std::byte> edited_;
};

/// Passes the command of each entry to `adapt`.
std::vector<std::byte> adapted_entries(payload entries, auto const& adapt) {
  constexpr std::size_t request_head = 1 + encoded_size(machine::session_request{});
  constexpr std::size_t direct_head = 1 + encoded_size(machine::session_direct{});
  static_assert(entry_header_bytes == sizeof(detail::length_field));
  field_editor all{entries.bytes};
  for (payload_reader each{entries}; !each.done();) {
    auto const stamped = each.next();
    if (stamped.empty()) continue;
    auto const entry = machine::detail::without_stamp(stamped);
    auto const verb = static_cast<machine::session_verb>(entry.front());
    std::size_t const head = verb == machine::session_verb::request  ? request_head
                             : verb == machine::session_verb::direct ? direct_head
                                                                     : entry.size();
    std::vector<std::byte> command;
    if (head < entry.size()) command = adapt(entry.subspan(head));
    if (!command.empty() &&
        decode<std::span<std::byte const>>(entry.subspan(head - sizeof(detail::length_field)))) {
      field_editor one{stamped};
      one.replace(entry.subspan(head), command);
      all.replace(stamped, one.finish());
    }
  }
  return all.finish();
}

/// Entries that have grown may no longer fit a proposal. Their sender repeats the rest.
payload fitting_prefix(payload entries, std::size_t max_bytes, auto const& respond) {
  auto const defers = [&](std::uint32_t offset, std::span<std::byte const> entry,
                          std::size_t bytes) {
    if (offset == 0 || bytes + framed_bytes(entry.size()) <= max_bytes) return false;
    respond(answer{outcome::superseded, offset, {}, refusal::stopped, {}});
    return true;
  };
  return runtime::admitted_prefix(entries, defers, respond);
}

}  // namespace synod::inline SYNOD_ABI::runtime
