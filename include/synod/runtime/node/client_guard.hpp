// SPDX-License-Identifier: BSL-1.0
// Applies `access_rules` to the requests of remote clients, and writes an audit line for each
// denial and each administrative action.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/caller_stamp.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "synod/runtime/calls/proposal_filter.hpp"
#include "synod/runtime/node/access_rules.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/runtime/wire/peer_link.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The entries of a proposal that may enter the log.
struct guarded_proposal {
  std::shared_ptr<client_identity> from;  ///< null unless the state machine may yet deny some
  std::vector<std::byte> stamped;
};

static_assert(machine::detail::denied_response[2] ==
              static_cast<std::byte>(call_status::permission_denied));
inline answer denied_query() noexcept {
  return {outcome::response, 0, machine::detail::denied_response, refusal::stopped, {}};
}

class client_guard {
 public:
  using responder = std::function<void(answer const&)>;
  struct admitted {
    payload entries;
    std::shared_ptr<guarded_proposal const> storage{};  ///< null unless they were stamped
  };

  explicit client_guard(node_driver const& clock) noexcept : clock_(clock) {}

  /// Returns false if the line cannot be written. The action is then denied.
  std::function<bool(std::string const&)> on_audit{};
  std::vector<std::string> administrators{};
  /// False: every client is an administrator, and nothing is stamped.
  bool identifies_callers = false;
  /// Replaces the node's own rules, and outlives its clients.
  access_rules const* policy = nullptr;

  std::shared_ptr<client_identity> identify(peer_link const& link) const {
    auto who = std::make_shared<client_identity>();
    who->names = link.names();
    who->address = link.address + ":" + std::to_string(link.port);
    std::vector<std::string> names = who->names;
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    who->id = fingerprint(names) | caller_bit;
    who->is_administrator = !identifies_callers;
    for (std::string const& name : who->names) {
      for (std::string const& listed : administrators) who->is_administrator |= name == listed;
    }
    return who;
  }

  bool permits_query(access_rules const& own, client_identity& who,
                     std::span<std::byte const> query) const {
    access_decision const decision = rules(own).decide(who, query);
    if (decision.is_allowed && !decision.is_administrative) return true;
    return audit(who, decision, rules(own).describe(query));
  }

  /// Responds to the entries that are denied, and to those that their sender must repeat: after a
  /// denied one, or because the stamps take the proposal past `max_bytes`.
  admitted admit(access_rules const& own, std::shared_ptr<client_identity> const& who,
                 payload entries, std::size_t max_bytes, responder const& respond) const {
    auto const judge = [&](std::uint32_t offset, std::span<std::byte const> entry) {
      return decide(rules(own), *who, offset, entry, respond);
    };
    if (identifies_callers && rules(own).takes_stamps())
      return stamp(who, entries, max_bytes, judge, respond);
    auto const is_denied = [&](std::uint32_t offset, std::span<std::byte const> entry,
                               std::size_t) { return !judge(offset, entry).is_allowed; };
    return {runtime::admitted_prefix(entries, is_denied, respond)};
  }
  /// For calls from within the node's process, so that their leases have an owner too.
  static admitted admit_own(payload entries, std::size_t max_bytes, responder const& respond) {
    auto const allow = [](std::uint32_t, std::span<std::byte const>) {
      return access_decision{true};
    };
    return stamp(nullptr, entries, max_bytes, allow, respond);
  }

  /// Audits a denial by the state machine.
  void on_answer(access_rules const& own, guarded_proposal const& to, answer const& what) const {
    if (!to.from || what.what != outcome::response) return;
    auto const said = machine::read_response(what.response);
    if (!said || !machine::detail::is_denial(said->response)) return;
    payload_reader each{payload{to.stamped, what.offset + 1}};
    for (std::uint32_t skipped = 0; skipped < what.offset; ++skipped) each.next();
    if (auto const request = machine::detail::request_in(each.next()))
      audit(*to.from, {.missing = "an administrator, or its own lease"},
            rules(own).describe(request->command));
  }

 private:
  static constexpr std::uint64_t own_calls = 1;
  static constexpr std::uint64_t caller_bit = 2;  // no client is 0 or `own_calls`

  access_rules const& rules(access_rules const& own) const noexcept {
    return policy != nullptr ? *policy : own;
  }

  static admitted stamp(
      std::shared_ptr<client_identity> const& who, payload entries, std::size_t max_bytes,
      std::function<access_decision(std::uint32_t, std::span<std::byte const>)> const& judge,
      responder const& respond) {
    auto const made = std::make_shared<guarded_proposal>();
    std::uint32_t count = 0;
    std::uint32_t offset = 0;
    for (payload_reader each{entries}; !each.done(); ++offset) {
      auto const entry = each.next();
      std::size_t const before = made->stamped.size();
      access_decision const decision = judge(offset, entry);
      if (!decision.is_allowed) continue;
      if (count == offset) {
        if (decision.is_restricted) made->from = who;
        if (!entry.empty() && machine::detail::session_entry_size(entry) == entry.size()) {
          machine::detail::append_stamped(made->stamped, entry, who ? who->id : own_calls,
                                          decision.is_restricted, decision.leases);
        } else {
          machine::detail::append(made->stamped, entry);
        }
      }
      if (count == offset && (offset == 0 || made->stamped.size() <= max_bytes)) {
        ++count;
      } else {
        made->stamped.resize(before);
        respond({outcome::superseded, offset, {}, refusal::stopped, {}});
      }
    }
    return {{made->stamped, count}, made};
  }

  /// Responds if the entry is denied.
  access_decision decide(access_rules const& by, client_identity& who, std::uint32_t offset,
                         std::span<std::byte const> entry, responder const& respond) const {
    using machine::session_verb;
    if (machine::detail::without_stamp(entry).size() != entry.size()) {  // only nodes stamp
      runtime::reject_entry(offset, {}, machine::session_status::bad_command, respond);
      return {};
    }
    if (auto const request = machine::detail::request_in(entry)) {
      access_decision decision = by.decide(who, request->command);
      if (!decision.is_allowed || decision.is_administrative)
        decision.is_allowed = audit(who, decision, by.describe(request->command), *request);
      if (!decision.is_allowed) {
        runtime::reject_entry(offset, *request, machine::session_status::ok, respond,
                              machine::detail::denied_response);
      }
      return decision;
    }
    bool const lists = has_verb(entry, machine::session_verb::list_limits);
    bool const seals = !entry.empty() && entry.front() == machine::detail::seal_verb;
    if (!lists && !seals && !has_verb(entry, machine::session_verb::set_limit) &&
        !has_verb(entry, machine::session_verb::nodes) &&
        !has_verb(entry, machine::session_verb::amend_nodes))
      return {true};
    bool is_allowed = by.may_manage(who, !lists);
    if (!is_allowed || !lists) {
      is_allowed = audit(
          who,
          {.is_allowed = is_allowed, .missing = is_allowed ? "" : by.missing_to_manage(!lists)},
          lists ? "list_limits" : change_in(entry));
    }
    if (!is_allowed) runtime::reject_entry(offset, {}, machine::detail::denied_entry, respond);
    return {is_allowed};
  }
  static std::string change_in(std::span<std::byte const> entry) {
    if (entry.front() == machine::detail::seal_verb)
      return entry.back() == std::byte{0} ? "unseal" : "seal";
    synod::detail::byte_reader from{entry, 1};
    std::span<std::byte const> bytes;
    std::uint64_t value = 0;
    from.get(bytes);
    std::string_view const text{reinterpret_cast<char const*>(bytes.data()), bytes.size()};
    if (!has_verb(entry, machine::session_verb::set_limit))
      return "change_nodes" + audit_field("nodes", text);
    from.get(value);
    return "set_limit" + audit_field("name", text) + " value=" + std::to_string(value);
  }

  /// Returns whether the action may proceed.
  bool audit(client_identity& who, access_decision const& decision, std::string const& action,
             machine::session_request const& as = {}) const {
    bool const is_allowed = decision.is_allowed;
    if (!on_audit) return is_allowed;
    std::string key =
        action + " " + std::to_string(as.session.value) + " " + std::to_string(as.sequence);
    bool const is_repeated = key == who.last_audited && clock_.now() < who.audited_at + seconds(2);
    bool const is_written =
        (is_allowed && is_repeated) ||
        on_audit(audit_line(clock_.unix_ms(), who, is_allowed, action, decision.missing));
    bool const proceeds = is_allowed && is_written;
    who.last_audited = proceeds ? std::move(key) : "";
    who.audited_at = clock_.now();
    return proceeds;
  }

  node_driver const& clock_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
