// SPDX-License-Identifier: BSL-1.0
// The state machine of the metadata group.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/map/map_editor.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Starts empty, because a node that joins later does not know the initial map.
class metadata_state final : public group_state {
 public:
  std::optional<map_editor> const& editor() const noexcept { return editor_; }

  std::unique_ptr<group_state> copy() const override {
    return std::make_unique<metadata_state>(*this);
  }
  std::size_t apply(context const&, byte_view command, std::span<std::byte> out) noexcept override {
    auto const request = synod::decode<metadata::command>(command);
    return respond(request ? execute(*request) : call_status::not_understood, out);
  }
  std::size_t query(byte_view bytes, std::span<std::byte> out) const noexcept override {
    auto const request = synod::decode<metadata::query>(bytes);
    if (!request || std::holds_alternative<metadata::read_health>(*request))
      return respond(call_status::not_understood, out);
    if (!editor_) return no_answer_yet;
    if (auto const* const wait = std::get_if<metadata::await_map>(&*request)) {
      return wait->until_balanced && !editor_->is_balanced() ? no_answer_yet
                                                             : respond(call_status::done, out);
    }
    if (auto const* const check = std::get_if<metadata::check_move>(&*request)) {
      replica_move const* const moving = editor_->map().move_of(check->group);
      if (moving == nullptr || moving->to != check->replica)
        return respond(call_status::not_found, out);
      return respond(moving->is_cancelled ? call_status::aborted : call_status::done, out);
    }
    metadata::map_report const report{true, editor_->moves_pending(), encode_map(editor_->map())};
    return respond(map_format::encoded(report), out);
  }
  std::uint64_t fingerprint() const noexcept override {
    return editor_ ? synod::fingerprint(editor_->map()) : 0;
  }
  void save(std::vector<std::byte>& out) const override {
    if (!editor_) return;
    if (!disks_.empty()) machine::detail::append(out, has_disks, disks_);
    auto const bytes = encode_map(editor_->map());
    out.insert(out.end(), bytes.begin(), bytes.end());
  }
  bool saves_within(std::uint64_t budget) const noexcept override {
    return !editor_ || encode_map(editor_->map()).size() <= budget;
  }
  bool can_freeze() const noexcept override { return true; }
  result<std::unique_ptr<group_state>> restored(byte_view saved) const override {
    auto state = std::make_unique<metadata_state>();
    detail::byte_reader from{saved};
    if (std::uint32_t first = 0; from.get(first) && first == has_disks) {
      if (!from.get(state->disks_)) return from.error();
      saved = saved.subspan(from.at());
    }
    if (!saved.empty()) {
      auto loaded = map_editor::load(saved);
      if (!loaded) return loaded.error();
      state->editor_ = *std::move(loaded);
    }
    return std::unique_ptr<group_state>{std::move(state)};
  }

 private:
  call_status execute(metadata::command const& request) {
    if (editor_)
      return std::visit([this](auto const& each) { return this->execute_on_map(each); }, request);
    auto const* const first = std::get_if<metadata::initialize>(&request);
    if (first == nullptr) return call_status::shard_unavailable;
    auto loaded = map_editor::load(first->map);
    if (!loaded) return call_status::invalid_argument;
    editor_ = *std::move(loaded);
    editor_->remove_drained();
    return call_status::done;
  }

  call_status execute_on_map(auto const& request) { return editor_->apply(request); }
  call_status execute_on_map(metadata::claim_id const& claim) {
    shard_map const& map = editor_->map();
    if (map.find(claim.node) == nullptr) return call_status::not_found;
    std::erase_if(disks_, [&](auto const& each) { return map.find(each.first) == nullptr; });
    return disks_.try_emplace(claim.node, claim.disk).first->second == claim.disk
               ? call_status::done
               : call_status::conflict;
  }
  static std::size_t respond(byte_view bytes, std::span<std::byte> out) noexcept {
    if (bytes.size() <= out.size()) std::copy(bytes.begin(), bytes.end(), out.begin());
    return bytes.size();
  }
  static std::size_t respond(call_status status, std::span<std::byte> out) {
    return respond(metadata::status_bytes(status), out);
  }

  /// In a snapshot, `disks_` follows this number, and precedes the map.
  static constexpr std::uint32_t has_disks = UINT32_MAX;

  std::optional<map_editor> editor_;
  std::map<node_id, std::uint64_t> disks_;  // of the nodes that have joined
};

inline std::unique_ptr<group_state> make_metadata_state() {
  return std::make_unique<metadata_state>();
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
