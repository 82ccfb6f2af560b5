// SPDX-License-Identifier: BSL-1.0
// `admin` for a plain service.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/admin_backend.hpp"
#include "synod/runtime/asio/client_host.hpp"
#include "synod/runtime/asio/running_host.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/node/degradation.hpp"
#include "synod/runtime/node/node_edit.hpp"
#include "synod/service/detail/byte_calls.hpp"
#include "synod/service/detail/channel.hpp"
#include "synod/service/detail/erased_machine.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class plain_admin final : public runtime::admin_backend,
                          private runtime::running_host<call_host>,
                          public replicated<byte_machine> {
 public:
  /// `is_sharded` is signalled if a server is of the other kind, and ends all calls.
  plain_admin(client_options const& options, cancellation const& is_sharded)
      : running_host([&](boost::asio::io_context& loop) {
          return runtime::start_client(loop, options,
                                       {.types = synod::detail::call_table<byte_machine>(),
                                        .on_sharded = [is_sharded] { is_sharded.cancel(); }});
        }),
        replicated(handle()),
        timeout_(options.call_timeout),
        has_other_servers_(options.servers.find(',') != std::string::npos),
        is_sharded_(is_sharded) {}

  /// Waits for any node.
  call_status connect() const {
    return ask<runtime::node_status>(runtime::read_node_status{}).status();
  }

  reply<service_status> status() override {
    auto now = ask<runtime::node_status>(runtime::read_node_status{});
    if (!now) return now.status();
    bool is_stale = true;
    if (now->unready.empty() || now->leader != 0 || has_other_servers_) {
      auto confirmed = confirmed_status(std::min(timeout_, confirmation_timeout));
      is_stale = !confirmed;
      if (confirmed) now = std::move(confirmed);
    }
    bool const is_settled =
        !is_stale && std::ranges::none_of(now->members, [](member_status const& each) {
          return each.role == member_role::joining || each.role == member_role::leaving;
        });
    service_status all{now->members,     is_settled,      now->unready, {},
                       now->id,          now->leader,     now->term,    now->applied,
                       now->state_bytes, now->quota_bytes};
    all.is_stale = is_stale;
    all.upgrade = now->upgrade;
    if (is_stale && all.problem.empty()) all.problem = "no majority responds";
    all.degraded = runtime::degradation_text(runtime::down_among(now->members), now->shortage);
    for (std::size_t i = 0; i < std::min(now->members.size(), now->protocols.size()); ++i) {
      if (now->protocols[i] != 0)
        all.protocols[now->members[i].id] = static_cast<std::uint32_t>(now->protocols[i]);
    }
    return all;
  }

  reply<void> change_nodes(std::string_view entry, std::uint64_t leaving) override {
    runtime::node_list added(entry.empty() ? 0 : 1);
    if (!entry.empty() && read_peer(entry, added.front())) return call_status::invalid_argument;
    return change_list(added.empty(), [&](runtime::node_status const& now, std::string& next) {
      return plan(now, added, {leaving}, next);
    });
  }
  reply<void> update_nodes(std::string_view entries) override {
    std::vector<runtime::node_edit> edits;
    if (runtime::parse_node_edits(entries, edits)) return call_status::invalid_argument;
    return change_list(false, [&](runtime::node_status const& now, std::string& next) {
      return plan(now, edits, next);
    });
  }
  reply<void> cancel_drain(std::uint64_t id) override {
    return change_list(false, [&](runtime::node_status const& now, std::string& next) {
      auto const found = std::ranges::find(now.members, id, &member_status::id);
      if (found == now.members.end()) return call_status::not_found;
      if (found->role != member_role::leaving) return call_status::done;
      auto const at = parse_peer_address(found->address);
      if (!at) return call_status::not_understood;
      return plan(now, runtime::node_list{{{id}, *at}}, {}, next);
    });
  }

  reply<void> transfer_leadership(std::uint64_t to, std::optional<std::uint32_t> shard) override {
    if (shard) return call_status::not_supported;
    auto const before = confirmed_status();
    if (!before) return before.status();
    auto const can_lead = [&](member_status const& each) {
      return each.role == member_role::voter &&
             (to != 0 ? each.id == to : each.id != before->leader);
    };
    if (std::ranges::none_of(before->members, can_lead)) return call_status::not_found;
    auto const has_moved = [&](runtime::node_status const& now) {
      return to != 0 ? now.leader == to : now.leader != 0 && now.leader != before->leader;
    };
    std::uint64_t asked = 0;
    return runtime::poll(timeout_, call_status::unknown, [&]() -> std::optional<call_status> {
      auto const now = confirmed_status();
      if (!now) return std::nullopt;
      if (has_moved(*now)) return call_status::done;
      // The leader takes no commands during an attempt, so the attempts are far apart.
      if (now->leader == 0 || asked++ % 60 != 0) return std::nullopt;
      auto const sent = ask<runtime::node_status>(runtime::move_leader{to});
      return sent ? std::nullopt : std::optional{sent.status()};
    });
  }

  reply<std::vector<limit_info>> limits() override { return synod::list_limits(*this); }
  reply<void> set_limit(std::string_view name, std::uint64_t value) override {
    return synod::set_limit(*this, name, value);
  }

  std::uint64_t backup(std::string const& path) override {
    for (int attempt = 0; attempt < 4; ++attempt) {
      backup_output file{path};
      if (download(path, file)) return file.publish([] {}).bytes;
    }
    throw_backup_error(path, "the connection to the node keeps breaking");
  }
  std::uint64_t final_backup(std::string const& path) override {
    {
      backup_output const probe{path};
    }  // an unusable path must not leave a seal behind
    call_status const sealed = set_seal(true);
    if (sealed == call_status::not_understood) throw_backup_error(path, cannot_seal);
    if (sealed != call_status::done)
      throw_backup_error(path, std::string{name_of(sealed)} +
                                   (sealed == call_status::unknown ? may_be_sealed : ""));
    try {
      return backup(path);
    } catch (service_error const& failure) {
      throw service_error(std::string{failure.what()} + may_be_sealed, failure.kind);
    }
  }
  reply<void> unseal() override { return set_seal(false); }
  call_status request_finalization() override {
    return ask<runtime::node_status>(runtime::finalize_upgrade{}).status();
  }

 private:
  /// Long enough for the client to leave one node that is cut off.
  static constexpr duration confirmation_timeout = seconds(4);

  reply<runtime::node_status> confirmed_status(std::optional<duration> timeout = {}) const {
    return send_query<runtime::node_status>(runtime::confirmed_status_query(),
                                            timeout.value_or(timeout_));
  }
  template <class Response>
  reply<Response> ask(runtime::admin_request const& request) const {
    return send_query<Response>(runtime::with_admin_prefix(request), timeout_);
  }
  template <class Response>
  reply<Response> send_query(std::vector<std::byte> const& query, duration timeout) const {
    auto const bytes = synod::detail::channel<byte_machine>{*this}.run(
        byte_question{query}, {.timeout = timeout, .cancel = is_sharded_}, use_blocking{});
    if (!bytes) return bytes.status();
    if (auto response = runtime::read_admin_message<Response>(*bytes)) return *std::move(response);
    if (runtime::has_admin_prefix(
            *bytes)) {  // zeros stand for the members that an older node lacks
      std::vector<std::byte> padded(bytes->begin(), bytes->end());
      padded.resize(padded.size() + encoded_size(Response{}));
      if (auto response = runtime::read_admin_message<Response>(padded))
        return *std::move(response);
    }
    call_status const why = synod::detail::status_in(*bytes);
    return why >= call_status::lease_expired ? why : call_status::not_understood;
  }

  /// A node of 0.3.0 would close the connection.
  call_status set_seal(bool is_sealed) const {
    auto const now = confirmed_status();
    if (!now) return now.status();
    if (std::ranges::any_of(now->protocols, [](std::uint64_t each) {
          return each != 0 && each < one_history_version;
        }))
      return call_status::not_understood;
    return synod::detail::limit_calls<byte_machine>{*this, std::source_location::current()}
        .set_seal(is_sealed)
        .status();
  }

  /// After an attempt whose outcome is unknown, the next list shows whether it took effect.
  call_status change_list(bool only_removes, auto const& plan_list) {
    bool is_in_doubt = false;
    call_status const last =
        runtime::poll(timeout_, call_status::timed_out, [&]() -> std::optional<call_status> {
          auto const now = confirmed_status();
          if (!now) return now.status();
          std::string next;
          call_status const valid = plan_list(*now, next);
          if (valid != call_status::done || next.empty()) return valid;
          call_status const sent = amend_list(next, now->logged_list);
          is_in_doubt = is_in_doubt || sent == call_status::unknown;
          if (sent == call_status::unknown || sent == call_status::conflict) return std::nullopt;
          return sent;
        });
    if (!is_in_doubt) return last;
    bool const is_gone = last == call_status::not_found && only_removes;
    return last == call_status::done || is_gone ? call_status::done : call_status::unknown;
  }

  /// `next` stays empty if the list already is as wanted.
  static call_status plan(runtime::node_status const& now, runtime::node_list const& added,
                          node_id leaving, std::string& next) {
    runtime::node_list listed;
    if (parse_peers(now.nodes, listed, max_service_nodes)) return call_status::answer_unreadable;
    bool const is_listed = runtime::find_node(listed, leaving) != nullptr;
    std::optional<peer_location> comes;
    if (!added.empty()) comes = added.front();
    if (peer_location const* const known =
            comes ? runtime::find_node(listed, comes->node) : nullptr) {
      if (text_of_peers(runtime::node_list{*known}) != text_of_peers(added) ||
          comes->node == leaving)
        return call_status::already_exists;
      comes.reset();
      if (!is_listed) return call_status::done;
    }
    if (leaving != node_id{} && !is_listed) {
      bool const is_leaving =
          std::ranges::count(now.members, leaving.value, &member_status::id) != 0;
      return is_leaving && !comes ? call_status::done : call_status::not_found;
    }
    runtime::node_list wanted = listed;
    if (runtime::amend(wanted, comes, leaving, max_service_nodes + 1))
      return comes ? call_status::invalid_argument : call_status::too_few_nodes;
    return propose(now, listed, wanted, next);
  }
  static call_status plan(runtime::node_status const& now,
                          std::vector<runtime::node_edit> const& edits, std::string& next) {
    runtime::node_list listed;
    if (parse_peers(now.nodes, listed, max_service_nodes)) return call_status::answer_unreadable;
    runtime::node_list wanted = listed;
    for (runtime::node_edit const& edit : edits) {
      auto const node = std::ranges::find(wanted, edit.node, &peer_location::node);
      if (edit.needs_shards()) return call_status::not_supported;
      if (node == wanted.end()) return call_status::not_found;
      node->at = edit.address.value_or(node->at);
      node->learner = edit.is_learner.value_or(node->learner);
      node->priority = edit.priority.value_or(node->learner ? 0 : node->priority);
      if (node->learner && node->priority != 0) return call_status::invalid_argument;
    }
    if (std::ranges::all_of(wanted, &peer_location::learner)) return call_status::too_few_nodes;
    for (peer_location const& each : wanted) {
      if (std::ranges::count(wanted, each.at, &peer_location::at) > 1)
        return call_status::already_exists;
    }
    if (runtime::amend(wanted, {}, {})) return call_status::invalid_argument;
    // Until a list is logged, each node goes by its own `peers`.
    return wanted == listed && !now.logged_list.empty() ? call_status::done
                                                        : propose(now, listed, wanted, next);
  }
  static call_status propose(runtime::node_status const& now, runtime::node_list const& listed,
                             runtime::node_list const& wanted, std::string& next) {
    auto const reaches = [&](node_id node) {
      auto const found = std::ranges::find(now.members, node.value, &member_status::id);
      return found != now.members.end() && found->is_connected;
    };
    if (!runtime::missing_for_quorum(listed, wanted, reaches).empty())
      return call_status::too_few_nodes;
    next = text_of_peers(wanted);
    return call_status::done;
  }
  /// `conflict` if the list is no longer `expected`.
  call_status amend_list(std::string const& list, std::string const& expected) const {
    auto const bytes =
        synod::detail::limit_calls<byte_machine>{*this, std::source_location::current()}
            .send<delivery::entry_at_most_once>(machine::session_verb::amend_nodes,
                                                std::as_bytes(std::span{list}), true,
                                                std::as_bytes(std::span{expected}));
    call_status const status = bytes ? synod::detail::read_limit_change(*bytes) : bytes.status();
    return status == call_status::limit_out_of_range ? call_status::conflict : status;
  }

  /// False if the client has moved to another node meanwhile.
  bool download(std::string const& path, backup_output& file) const {
    for (runtime::read_backup_part next{random_bits(), 0};;) {
      auto const part = ask<runtime::backup_part>(next);
      if (part.status() == call_status::not_found) return false;
      if (part.status() == call_status::busy)
        throw_backup_error(path, "another backup is in progress");
      if (!part) throw_backup_error(path, part.what());
      if (!part->failure.empty()) throw_backup_error(path, "on the node: " + part->failure);
      if (part->total_bytes == 0) {
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
        continue;
      }
      if (next.offset == 0) file.require_space(part->total_bytes);
      file.append(part->bytes);
      next.offset += part->bytes.size();
      if (next.offset >= part->total_bytes || part->bytes.empty()) return true;
    }
  }

  duration timeout_;
  bool has_other_servers_;
  cancellation is_sharded_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
