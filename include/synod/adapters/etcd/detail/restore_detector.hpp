// SPDX-License-Identifier: BSL-1.0
// Remembers enough of etcd's history to notice that a restore has replaced it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/adapters/etcd/detail/messages.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// A put or deletion that the client has seen, and can read again.
struct known_change {
  std::string key{};
  std::int64_t revision = 0;
  bool is_deletion = false;
  std::optional<std::size_t> value_hash{};
  bool is_readable = true;  ///< false: only the key's current state is available

  api::range query() const {
    return {.keys = {key}, .revision = is_readable ? revision : 0, .keys_only = !value_hash};
  }
  bool contradicts(store_result const& found) const {
    if (found.items.empty()) return is_readable && !is_deletion;
    key_value const& item = found.items.front();
    if (item.mod_revision > revision) return false;
    return is_deletion || item.mod_revision < revision ||
           (value_hash && *value_hash != std::hash<std::string>{}(item.value));
  }
};

/// An era is the time between two detected restores. For the loop's thread.
class restore_detector {
 public:
  /// A response is compared with what was known when its request was sent, so responses may arrive
  /// in any order.
  struct baseline {
    std::int64_t era = 1;
    response_header header{};
  };

  explicit restore_detector(std::function<void(std::string const& evidence)> on_restore)
      : on_restore_(std::move(on_restore)) {}

  baseline const& known() const noexcept { return known_; }
  std::int64_t era() const noexcept { return known_.era; }
  /// What a watch of an earlier era reports.
  std::int64_t compact_revision() const { return std::max<std::int64_t>(first_revision_, 1); }
  /// Whether only an earlier era is known to have reached `revision`.
  bool is_lost(std::int64_t revision) const noexcept {
    return revision > known_.header.revision && revision <= lost_revision_;
  }
  /// A response came from a lagging member or a restored one. A linearizable read must decide.
  bool is_in_doubt() const noexcept { return is_in_doubt_; }
  void end_doubt() noexcept { is_in_doubt_ = false; }
  std::vector<known_change> changes() const {
    std::vector<known_change> all{put_, deletion_};
    std::erase_if(all, [](known_change const& each) { return each.revision == 0; });
    return all;
  }

  void check(baseline const& sent, response_header const& now, bool is_linearizable) {
    if (sent.era != era() || now.revision == 0) return;
    response_header const& old = sent.header;
    if (old.cluster != 0 && now.cluster != 0 && now.cluster != old.cluster)
      return begin_era(now, "its cluster ID has changed");
    // Members report a new term at different times, even in linearizable reads.
    bool const has_older_term = now.member == old.member && now.term != 0 && now.term < old.term;
    if (now.revision >= old.revision && !has_older_term) {
      note_revision(std::exchange(known_.header, now).revision);
    } else if (!is_linearizable) {
      is_in_doubt_ = true;
    } else if (now.revision < old.revision) {
      begin_era(now, "its revision went back from " + std::to_string(old.revision) + " to " +
                         std::to_string(now.revision));
    } else {
      begin_era(now, "its Raft term went back");
    }
  }
  /// `found`: the response to `change.query()`.
  void check(baseline const& sent, known_change const& change, store_result const& found) {
    if (sent.era == era() && change.contradicts(found))
      begin_era(known_.header, "its revision " + std::to_string(change.revision) + " has changed");
  }

  void note_revision(std::int64_t revision) {
    known_.header.revision = std::max(known_.header.revision, revision);
  }
  void note_item(key_value const& item, bool has_value) {
    remember({item.key, item.mod_revision, item.version == 0,
              has_value ? hash_of(item.value) : std::nullopt});
  }
  void note_write(api::operation const& request, store_result const& result) {
    known_change last;
    find_last_change(request, result, last);
    last.revision = result.revision;
    if (!last.key.empty()) remember(std::move(last));
  }

  void add_lease(lease_id id) { lease_eras_[id.value] = era(); }
  void remove_lease(lease_id id) { lease_eras_.erase(id.value); }
  /// A lease of an earlier era may still exist, but with other keys than its owner expects.
  bool is_stale(lease_id id) const {
    auto const found = lease_eras_.find(id.value);
    return found != lease_eras_.end() && found->second != era();
  }

 private:
  static constexpr std::size_t max_compared_bytes = 4096;

  static std::optional<std::size_t> hash_of(std::string const& value) {
    if (value.size() > max_compared_bytes) return std::nullopt;
    return std::hash<std::string>{}(value);
  }
  static void find_last_change(api::operation const& request, store_result const& result,
                               known_change& last) {
    if (auto const* put = std::get_if<api::put>(&request)) {
      last = {.key = put->key,
              .value_hash = put->ignore_value ? std::nullopt : hash_of(put->value)};
    } else if (auto const* erase = std::get_if<api::erase>(&request)) {
      if (result.count != 0 && (last.key.empty() || erase->keys.contains(last.key)))
        last = {.key = erase->keys.end.empty() ? erase->keys.key : "", .is_deletion = true};
    } else if (auto const* txn = std::get_if<api::txn>(&request)) {
      auto const& branch = result.succeeded ? txn->then : txn->otherwise;
      for (std::size_t i = 0; i < branch.size() && i < result.results.size(); ++i)
        find_last_change(branch[i], result.results[i], last);
    }
  }
  void remember(known_change change) {
    known_change& newest = change.is_deletion ? deletion_ : put_;
    if (!is_in_doubt_ && change.revision > newest.revision) newest = std::move(change);
  }
  void begin_era(response_header first, std::string const& evidence) {
    lost_revision_ = std::max(lost_revision_, known_.header.revision);
    first_revision_ = first.revision;
    known_ = {era() + 1, first};
    put_ = deletion_ = {};
    is_in_doubt_ = false;
    on_restore_(evidence);
  }

  std::function<void(std::string const&)> on_restore_;
  baseline known_;
  // A deletion does not replace a put: its key is also missing from a backup older than both.
  known_change put_;
  known_change deletion_;
  std::int64_t first_revision_ = 0;
  std::int64_t lost_revision_ = 0;
  std::map<std::uint64_t, std::int64_t> lease_eras_;  // of those that this client renews
  bool is_in_doubt_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
