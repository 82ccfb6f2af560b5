// SPDX-License-Identifier: BSL-1.0
// A naive store that copies everything at each revision, and random requests for it.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "synod/coordination/store.hpp"
#include "synod/local_cluster.hpp"

namespace store_test {

namespace co = synod::coordination;
namespace op = co::store_calls;
using synod::call_status;
using leased_store = synod::with_leases<co::store_machine>;
using store_cluster = synod::local_cluster<leased_store>;

inline leased_store with_limits(co::store_machine limits) { return {{}, {std::move(limits)}}; }
inline bool selects(co::key_range const& keys, std::string const& key) {
  if (keys.end.empty()) return key == keys.key;
  return key >= keys.key && (keys.end == std::string(1, 0) || key < keys.end);
}

/// Leases 1 and 2 exist.
struct model {
  using contents = std::map<std::string, co::key_value>;
  std::vector<contents> past{{}, {}};  // by revision
  contents now;
  std::vector<co::watch_event> events;
  std::int64_t compacted = 0;
  call_status failure = call_status::done;

  std::int64_t revision() const { return std::ssize(past) - (has_changed() ? 0 : 1); }
  bool has_changed() const {
    return !events.empty() && events.back().item.mod_revision == std::ssize(past);
  }
  void commit() {
    if (has_changed()) past.push_back(now);
  }
  synod::reply<co::store_result> execute(op::operation const& request) {
    if (writes_twice(request)) return call_status::duplicate_key;
    std::size_t const before = events.size();
    failure = call_status::done;
    auto result = std::visit(*this, request);
    if (failure == call_status::done) return commit(), result;
    now = past.back();
    events.resize(before);
    return failure;
  }
  void revoke(synod::lease_id lease) {
    for (auto const& [key, item] : past.back()) {
      if (item.lease == lease) (*this)(op::erase{{key}});
    }
    commit();
  }

  co::store_result fail(call_status why) {
    if (failure == call_status::done) failure = why;
    return {};
  }
  static std::vector<co::key_value> select(contents const& all, co::key_range const& keys) {
    std::vector<co::key_value> found;
    for (auto const& [key, item] : all) {
      if (selects(keys, key)) found.push_back(item);
    }
    return found;
  }
  co::store_result operator()(op::range const& r) {
    if (r.revision >= std::ssize(past)) return fail(call_status::future_revision);
    if (r.revision > 0 && r.revision < compacted) return fail(call_status::compacted);
    auto items = select(r.revision > 0 ? past[static_cast<std::size_t>(r.revision)] : now, r.keys);
    auto const count = std::ssize(items);
    std::erase_if(items, [&](co::key_value const& i) {
      return r.count_only || i.mod_revision < r.min_mod_revision ||
             i.create_revision < r.min_create_revision ||
             (r.max_mod_revision != 0 && i.mod_revision > r.max_mod_revision) ||
             (r.max_create_revision != 0 && i.create_revision > r.max_create_revision);
    });
    auto const rank = [&](co::key_value const& i) {
      std::pair<std::int64_t, std::string> const all[] = {
          {0, i.key}, {i.version, ""}, {i.create_revision, ""}, {i.mod_revision, ""}, {0, i.value}};
      return all[static_cast<int>(r.sort_by)];
    };
    std::stable_sort(items.begin(), items.end(), [&](auto const& a, auto const& b) {
      return r.descending ? rank(b) < rank(a) : rank(a) < rank(b);
    });
    bool const more = r.limit > 0 && std::ssize(items) > r.limit;
    if (more) items.resize(static_cast<std::size_t>(r.limit));
    for (auto& item : items) {
      if (r.keys_only) item.value.clear();
    }
    return {revision(), true, items, count, more};
  }
  co::store_result operator()(op::put const& p) {
    if (p.lease && p.lease->value > 2) return fail(call_status::lease_expired);
    auto old = select(now, {p.key});
    if (old.empty() && (p.ignore_lease || p.ignore_value)) return fail(call_status::not_found);
    auto& item = now.try_emplace(p.key, co::key_value{p.key, "", std::ssize(past)}).first->second;
    if (!p.ignore_value) item.value = p.value;
    if (!p.ignore_lease) item.lease = p.lease.value_or(synod::lease_id{});
    item.mod_revision = std::ssize(past);
    ++item.version;
    events.push_back({item, old.empty() ? std::nullopt : std::optional{old[0]}});
    if (!p.prev_kv) old.clear();
    return {revision(), true, old};
  }
  co::store_result operator()(op::erase const& e) {
    auto const old = select(now, e.keys);
    for (auto const& item : old) {
      now.erase(item.key);
      events.push_back({{item.key, "", 0, std::ssize(past)}});
      if (past.back().contains(item.key)) events.back().previous = past.back().at(item.key);
    }
    return {revision(), true, e.prev_kv ? old : std::vector<co::key_value>{}, std::ssize(old)};
  }
  co::store_result operator()(op::txn const& t) {
    co::store_result result;
    for (auto const& each : t.compares) result.succeeded &= holds(each);
    for (auto const& each : result.succeeded ? t.then : t.otherwise)
      result.results.push_back(std::visit(*this, each));
    result.revision = revision();
    return result;
  }
  bool holds(op::compare const& c) const {
    auto items = select(past.back(), c.keys);
    if (items.empty() && c.target == op::compare_target::value) return false;
    if (items.empty()) items.emplace_back();
    return std::all_of(items.begin(), items.end(), [&](co::key_value const& i) {
      std::int64_t const fields[] = {i.version, i.create_revision, i.mod_revision,
                                     c.number + i.value.compare(c.value),
                                     static_cast<std::int64_t>(i.lease.value)};
      std::int64_t const n = fields[static_cast<int>(c.target)];
      bool const relations[] = {n == c.number, n > c.number, n < c.number, n != c.number};
      return relations[static_cast<int>(c.is)];
    });
  }

  using sequence = std::vector<op::operation const*>;
  static sequence leaves(op::operation const& request, sequence found = {}) {
    auto const* t = std::get_if<op::txn>(&request);
    if (t == nullptr) return found.push_back(&request), found;
    for (auto const& each : t->then) found = leaves(each, found);
    for (auto const& each : t->otherwise) found = leaves(each, found);
    return found;
  }
  /// Of two operations in one branch.
  static bool collide(op::operation const& putter, op::operation const& other) {
    bool const may_erase = &putter < &other && std::holds_alternative<op::txn>(putter) &&
                           std::holds_alternative<op::txn>(other);
    for (auto const* a : leaves(putter)) {
      for (auto const* b : leaves(other)) {
        auto const* put = std::get_if<op::put>(a);
        if (put == nullptr || &putter == &other) continue;
        if (auto const* p = std::get_if<op::put>(b); p && p->key == put->key) return true;
        auto const* e = std::get_if<op::erase>(b);
        if (e && !may_erase && !e->keys.is_unbounded() && selects(e->keys, put->key)) return true;
      }
    }
    return false;
  }
  static bool writes_twice(op::operation const& request) {
    auto const* t = std::get_if<op::txn>(&request);
    if (t == nullptr) return false;
    bool found = false;
    for (auto const* branch : {&t->then, &t->otherwise}) {
      for (auto const& a : *branch) {
        found |= writes_twice(a);
        for (auto const& b : *branch) found |= collide(a, b);
      }
    }
    return found;
  }
};

struct generator {
  synod::splitmix64& random;
  std::int64_t newest;

  bool one_in(std::uint64_t n) { return random.below(n) == 0; }
  std::int64_t below(std::uint64_t n) { return static_cast<std::int64_t>(random.below(n)); }
  std::int64_t revision() { return std::max<std::int64_t>(1, newest + 1 - below(20)); }
  std::int64_t filter() { return one_in(8) ? revision() : 0; }
  std::string key() {
    std::string text(1, "abcde\xff"[random.below(6)]);
    return one_in(2) ? text + '\0' : text;
  }
  std::string value() { return std::string(static_cast<std::size_t>(below(4)), 'v'); }
  co::key_range keys() {
    switch (random.below(5)) {
      case 0: return {key()};
      case 1: return co::prefix(key());
      case 2: return co::keys_from(key());
      case 3: return co::prefix("");
      default: return {key(), key()};
    }
  }
  op::range range() {
    return {keys(),
            one_in(2) ? below(10) : 0,
            one_in(2) ? revision() : 0,
            static_cast<op::sort_target>(one_in(2) ? below(5) : 0),
            one_in(2),
            one_in(4),
            one_in(8),
            filter(),
            filter(),
            filter(),
            filter()};
  }
  op::put put() {
    op::put p{key(), "", {}, one_in(2), one_in(12), one_in(12)};
    if (!p.ignore_value) p.value = value();
    if (!p.ignore_lease && one_in(3)) p.lease = synod::lease_id{random.below(4)};
    return p;
  }
  op::erase erase() { return {one_in(3) ? keys() : co::key_range{key()}, one_in(2)}; }
  op::txn txn(int depth = 0) {
    op::txn t;
    for (auto n = below(3); n > 0; --n)
      t.compares.push_back({keys(), static_cast<op::compare_target>(below(5)),
                            static_cast<op::relation>(below(4)), one_in(2) ? below(3) : revision(),
                            value()});
    for (auto n = below(5); n > 0; --n) t.then.push_back(operation(depth + 1));
    for (auto n = below(3); n > 0; --n) t.otherwise.push_back(operation(depth + 1));
    return t;
  }
  op::operation operation(int depth = 0) {
    if (depth < 3 && one_in(depth == 0 ? 2 : 6)) return txn(depth);
    if (one_in(2)) return put();
    if (one_in(4)) return erase();
    return range();
  }
};

}  // namespace store_test
