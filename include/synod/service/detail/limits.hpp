// SPDX-License-Identifier: BSL-1.0
// Reads and changes the limits of a running cluster (docs/capacity.md).
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <source_location>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/replicated.hpp"

namespace synod::inline SYNOD_ABI {

struct limit_info {
  std::string name;
  std::uint64_t value = 0;
  std::uint64_t minimum = 0;  ///< that `set_limit` accepts
  std::uint64_t maximum = 0;
};

namespace detail {

/// Decodes the response to `session_verb::list_limits`. `Limit` is `limit_info`.
template <class Limit>
reply<std::vector<Limit>> read_limit_list(std::span<std::byte const> bytes) {
  auto const said = machine::read_response(bytes);
  if (said && said->status == machine::detail::denied_entry) return call_status::permission_denied;
  if (!said || said->status != machine::session_status::ok) return call_status::not_understood;
  std::vector<Limit> all;
  for (byte_reader from{said->response}; from.at() < said->response.size();) {
    if (!from.get(all.emplace_back())) return call_status::not_understood;
  }
  return all;
}
/// Decodes the response to `session_verb::set_limit`.
inline call_status read_limit_change(std::span<std::byte const> bytes) noexcept {
  auto const said = machine::read_response(bytes);
  if (!said) return call_status::unknown;
  if (said->status == machine::detail::denied_entry) return call_status::permission_denied;
  if (said->status == machine::session_status::stale) return call_status::limit_out_of_range;
  return said->status == machine::session_status::ok ? call_status::done
                                                     : call_status::not_understood;
}
/// Keeps a bad change out of the log, where a later program might accept it.
call_status check_limit(auto const& limits, std::string_view name, std::uint64_t value) {
  for (auto const& one : limits) {
    if (one.name == name)
      return detail::limit_accepts(one, value) ? call_status::done
                                               : call_status::limit_out_of_range;
  }
  return call_status::unknown_limit;
}

/// Sends entries that `machine::sessions` handles itself. A template, so that only its users
/// compile it.
template <class Machine>
class limit_calls {
  using bytes = std::vector<std::byte>;

 public:
  limit_calls(replicated<Machine> const& cluster, std::source_location by) noexcept
      : cluster_(cluster), by_(by) {}

  reply<std::vector<limit_info>> list() const {
    reply<bytes> const response =
        send<delivery::entry_at_least_once>(machine::session_verb::list_limits);
    if (response.unknown()) return call_status::timed_out;  // it changes nothing
    if (!response) return response.done() ? call_status::result_too_large : response.status();
    return detail::read_limit_list<limit_info>(*response);
  }
  reply<void> set(std::string_view name, std::uint64_t value) const {
    auto const all = list();
    call_status const valid = all ? detail::check_limit(*all, name, value) : all.status();
    if (valid != call_status::done) return valid;
    reply<bytes> const response = send<delivery::entry_at_most_once>(
        machine::session_verb::set_limit, std::as_bytes(std::span{name}), value);
    return response ? read_limit_change(*response) : response.status();
  }
  /// See `basic_service::final_backup`. `not_understood` until all nodes know seals.
  reply<void> set_seal(bool is_sealed) const {
    reply<bytes> const response =
        send<delivery::entry_at_most_once>(machine::detail::seal_verb, is_sealed);
    return response ? read_limit_change(*response) : response.status();
  }
  template <delivery How>
  reply<bytes> send(auto const&... fields) const {
    static constexpr call_type type{
        .size = &size, .write = &write, .tell = &tell, .command_delivery = How};
    bytes entry;
    machine::detail::append(entry, fields...);
    reply<bytes> response = call_status::unknown;
    cluster_.target_->call({0, &entry, cluster_.timeout_, cluster_.scope_, cluster_.order_, &type},
                           {&response,
                            [](void* who, call_status status, void* body) {
                              *static_cast<reply<bytes>*>(who) = reply_of<bytes>(status, body);
                            }},
                           by_);
    return response;
  }

 private:
  static std::size_t size(void const* entry) noexcept {
    return static_cast<bytes const*>(entry)->size();
  }
  static void write(void const* entry, std::span<std::byte> to) noexcept {
    std::copy_n(static_cast<bytes const*>(entry)->begin(), size(entry), to.begin());
  }
  static void tell(call_listener const& to, std::span<std::byte const> answer) {
    bytes body(answer.begin(), answer.end());
    to.tell(call_status::done, &body);
  }
  replicated<Machine> const& cluster_;
  std::source_location by_;
};

}  // namespace detail

/// The limits in force, with their ranges. Blocks. `not_understood` during a rolling upgrade.
template <class Machine>
reply<std::vector<limit_info>> list_limits(
    replicated<Machine> const& cluster, std::source_location by = std::source_location::current()) {
  return detail::limit_calls<Machine>{cluster, by}.list();
}

/// Changes a limit on all nodes by one log entry, also at the quota. Lowering it deletes nothing.
/// Blocks. Rejections: `unknown_limit`, `limit_out_of_range`, and as for `list_limits`. Repeat it
/// after `unknown`.
template <class Machine, std::integral Number>
reply<void> set_limit(replicated<Machine> const& cluster, std::string_view name, Number value,
                      std::source_location by = std::source_location::current()) {
  if (std::cmp_less(value, 0)) return call_status::limit_out_of_range;
  return detail::limit_calls<Machine>{cluster, by}.set(name, static_cast<std::uint64_t>(value));
}

}  // namespace synod::inline SYNOD_ABI
