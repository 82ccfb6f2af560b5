// SPDX-License-Identifier: BSL-1.0
// A replicated key-value store with lifetimes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/hash/detail/little_endian.hpp"
#include "synod/machine/detail/decimal.hpp"
#include "synod/machine/detail/glob.hpp"
#include "synod/machine/detail/kv_commands.hpp"
#include "synod/machine/detail/kv_limits.hpp"
#include "synod/machine/detail/kv_respond.hpp"
#include "synod/machine/detail/kv_scan.hpp"
#include "synod/machine/detail/kv_snapshot.hpp"
#include "synod/machine/detail/kv_table.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/machine/detail/respond.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::machine {

namespace detail {
struct kv_access;  // for synod-server, which rolls changes back
}

/// Values of bytes under keys of bytes, with the commands and questions of kv_commands.hpp.
///
/// A lifetime counts from the replicated time at which a command is applied, and is over at the
/// first `kv_advance` to its deadline or beyond: no later command or question sees such a key. They
/// go by (deadline, key), at most `max_ends` with one `kv_advance`, so that none takes long; those
/// that are left count in `size` and `kv_count`, and the next `kv_advance` is due at once. No clock
/// is read.
///
/// Memory: a key takes its bytes and its value's in one block, with 32 to 48 around them; 13 to 26
/// bytes of the table, and with a lifetime 16 more. A block stays as it is while a value shrinks
/// to no less than a quarter. Table and heap grow by some kilobytes at a time; the heap shrinks.
///
/// Look-ups: expected O(1) and the length of the key; lifetimes: logarithmic in the keys that have
/// one. Setting a key that is there to a value of similar size allocates nothing.
class kv {
 public:
  /// Keys that go at one time, at most.
  static constexpr std::int64_t max_ends = 10'000;
  /// The most keys that one `kv_scan` examines.
  static constexpr std::uint32_t max_scan_count = 10'000;

  /// The default limits.
  kv() = default;

  /// Error: `bad_option`, as of `check`. The seed of the hash may differ between replicas and shows
  /// nowhere; drawn at random, it keeps clients from choosing keys that collide.
  static result<kv> make(kv_limits limits, std::uint64_t hash_seed = 0) {
    if (error const wrong = check(limits); wrong.code != errc::ok) return wrong;
    return kv{limits, hash_seed};
  }

  std::size_t apply(log_index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    if (command.empty()) return say(out, kv_status::bad_command);
    auto const body = command.subspan(1);
    switch (static_cast<kv_verb>(command.front())) {
      case kv_verb::advance: return on<kv_advance>(*this, body, out);
      case kv_verb::set: return set(body, out);
      case kv_verb::remove: return on<kv_remove>(*this, body, out);
      case kv_verb::remove_if: return on<kv_remove_if>(*this, body, out);
      case kv_verb::add: return on<kv_add>(*this, body, out);
      case kv_verb::expire: return on<kv_expire>(*this, body, out);
      case kv_verb::expire_if: return on<kv_expire_if>(*this, body, out);
      case kv_verb::persist: return on<kv_persist>(*this, body, out);
      case kv_verb::set_all: return set_all(body, false, out);
      case kv_verb::set_all_new: return set_all(body, true, out);
      case kv_verb::take: return take(body, out);
      case kv_verb::append: return append(body, out);
      case kv_verb::clear: return clear(body, out);
      // Sessions store responses, so this must match replicas that predate `kv_scan`.
      case kv_verb::scan: return say(out, kv_status::bad_command);
      default: return query(command, out);
    }
  }

  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept {
    // A `kv_get` is its verb, the length of its key, and the key.
    constexpr std::size_t head = 1 + sizeof(synod::detail::length_field);
    auto const* const text = reinterpret_cast<char const*>(question.data());
    if (question.size() >= head && static_cast<kv_verb>(question[0]) == kv_verb::get &&
        synod::detail::load32(text + 1) == question.size() - head) [[likely]] {
      return get(question.subspan(head), out);
    }
    return dispatch(question, out);
  }

  /// The replicated time.
  instant now() const noexcept { return now_; }
  std::optional<instant> next_deadline() const noexcept { return table_.first_deadline(); }
  static std::size_t advance(instant to, std::span<std::byte> out) noexcept {
    auto const written = encode_command(kv_advance{to}, out);
    return written ? *written : static_cast<std::size_t>(written.error().place);
  }

  /// Linear in all that is held; the order of the keys does not count.
  std::uint64_t fingerprint() const noexcept {
    std::uint64_t sum = 0;
    table_.for_each([&](record const& each) {
      synod::detail::fingerprint_fold fold;
      fold.add(each.key());
      fold.add(each.value());
      fold.add(each.deadline());
      sum += fold.value();
    });
    synod::detail::fingerprint_fold fold;
    fold.add(now_);
    fold.number(table_.size());
    fold.number(sum);
    return fold.value();
  }

  /// Appends the state. n log n in the keys, of which 16 bytes each are taken meanwhile.
  void save(std::vector<std::byte>& out) const {
    out.reserve(out.size() + static_cast<std::size_t>(state_bytes()));
    freeze().append_from(0, out, ~std::size_t{0});
  }
  /// O(1). While the view lives, what is changed is copied first: the key, and its segment.
  detail::frozen_kv freeze() const noexcept { return {now_, table_}; }
  /// What was saved, under the limits and the seed of this one. Errors, the place an offset into
  /// `bytes`: `bad_input` (no snapshot, cut short, out of order), `too_large` (beyond a limit).
  result<kv> restored(std::span<std::byte const> bytes) const {
    auto read = detail::kv_snapshot_reader{bytes, limits_}.read(table_.seed());
    if (!read) return read.error();
    kv whole{limits_, table_.seed()};
    whole.now_ = read->first;
    whole.table_ = std::move(read->second);
    return whole;
  }

  kv_limits const& limits() const& noexcept { return limits_; }
  kv_limits limits() const&& { return limits_; }
  /// The sizes of a key and of a value can only be raised, so that stored data stays readable.
  void visit_limits(limit_visitor const& visit) {
    auto const raise = [&](char const* name, std::uint32_t& value) {
      visit(name, value, value, value < 1U << 20 ? 1U << 20 : value);
    };
    visit("kv.max_keys", limits_.max_keys, 1, INT32_MAX);
    visit("kv.max_bytes", limits_.max_bytes);
    raise("kv.max_key_bytes", limits_.max_key_bytes);
    raise("kv.max_value_bytes", limits_.max_value_bytes);
  }
  /// How many keys there are.
  std::uint32_t size() const noexcept { return table_.size(); }
  /// Of all keys and values.
  std::uint64_t bytes() const noexcept { return table_.bytes(); }
  /// An upper bound on the size of what `save` writes. O(1).
  std::uint64_t state_bytes() const noexcept {
    return detail::kv_snapshot_head::size + bytes() +
           (detail::kv_snapshot_record::least_size + sizeof(instant)) * std::uint64_t{size()};
  }
  /// For synod's nodes: what heads, index slots and a snapshot's order add to `state_bytes`.
  std::uint64_t synod_memory_overhead() const noexcept { return std::uint64_t{72} * size(); }
  /// Whether a service accepts the command at its quota or disk reserve: it stores no value.
  static bool allowed_when_full(std::span<std::byte const> command) noexcept {
    if (command.empty()) return true;
    auto const verb = static_cast<kv_verb>(command.front());
    return verb != kv_verb::set && verb != kv_verb::add && verb != kv_verb::set_all &&
           verb != kv_verb::set_all_new && verb != kv_verb::append;
  }
  /// Room for any response.
  std::size_t max_response_bytes() const noexcept {
    kv_response largest;
    largest.value.emplace();
    return encoded_size(largest) + limits_.max_value_bytes;
  }

  /// The same time, limits and keys, with the same values and deadlines. Expected linear.
  friend bool operator==(kv const& a, kv const& b) noexcept {
    if (a.now_ != b.now_ || !(a.limits_ == b.limits_) || a.size() != b.size()) return false;
    bool equal = true;
    a.table_.for_each([&](record const& each) {
      record const* const other = equal ? b.table_.find(each.key()) : nullptr;
      equal = other != nullptr && each.deadline() == other->deadline() &&
              detail::same_bytes(each.value(), other->value());
    });
    return equal;
  }

 private:
  friend struct detail::kv_access;
  using bytes_view = std::span<std::byte const>;
  using record = detail::kv_record;
  static constexpr std::int64_t longest = INT64_MAX;

  kv(kv_limits limits, std::uint64_t seed) noexcept : limits_(limits), table_(seed) {}

  static std::size_t say(std::span<std::byte> out, kv_status status, std::int64_t number = 0,
                         std::optional<bytes_view> value = std::nullopt) noexcept {
    return synod::detail::respond(kv_response{status, number, value}, out);
  }

  template <class Command, class Self>
  static std::size_t on(Self& self, bytes_view body, std::span<std::byte> out) noexcept {
    auto const command = decode<Command>(body);
    return command ? self.run(*command, out) : say(out, kv_status::bad_command);
  }
  // All questions but a well-formed `get`.
  SYNOD_NOINLINE std::size_t dispatch(bytes_view question,
                                      std::span<std::byte> out) const noexcept {
    if (question.empty()) return say(out, kv_status::bad_command);
    auto const body = question.subspan(1);
    switch (static_cast<kv_verb>(question.front())) {
      case kv_verb::exists: return on<kv_exists>(*this, body, out);
      case kv_verb::remaining: return on<kv_remaining>(*this, body, out);
      case kv_verb::count: return on<kv_count>(*this, body, out);
      case kv_verb::get_all: return get_all(body, out);
      case kv_verb::find: return find_all(body, out);
      case kv_verb::scan: return scan(body, out);
      default: return say(out, kv_status::bad_command);
    }
  }
  SYNOD_FLATTEN std::size_t set(bytes_view body, std::span<std::byte> out) noexcept {
    return on<kv_set>(*this, body, out);
  }

  std::size_t run(kv_advance const& command, std::span<std::byte> out) noexcept {
    instant const later = command.now < now_ ? now_ : command.now;
    now_ = later;
    instant const due = now_;
    auto const is_due = [due](instant next) { return detail::replicated_deadline(next) <= due; };
    return say(out, kv_status::ok, table_.remove_first_while(is_due, max_ends));
  }

  // The answer refers to the old value, and so is written before the new one.
  std::size_t run(kv_set const& command, std::span<std::byte> out) noexcept {
    if (auto const status = check_sizes(command.key, command.value.size()); refused(status)) {
      return say(out, status);
    }
    bool const limited = command.lifetime == kv_lifetime::limited;
    if (limited && (command.limit.ns == 0 || command.limit.ns > std::uint64_t{longest})) {
      return say(out, kv_status::bad_lifetime);
    }
    auto* const found = find(command.key);
    bool const there = found != nullptr;
    auto const answer = [&](kv_status status) {
      return there && command.want_old ? say(out, status, 0, found->value()) : say(out, status);
    };
    if (command.condition != kv_condition::none &&
        there != (command.condition == kv_condition::if_present)) {
      return answer(kv_status::unmet);
    }
    if (!has_room(command.key, found, command.value.size())) return say(out, kv_status::full);
    std::size_t const size = answer(kv_status::ok);
    record& written = table_.write(command.key, found, command.value);
    if (limited) {
      table_.set_deadline(written, now_ + command.limit);
    } else if (command.lifetime == kv_lifetime::none) {
      table_.set_deadline(written, detail::never);
    }
    return size;
  }

  std::size_t run(kv_remove const& command, std::span<std::byte> out) noexcept {
    key_list keys{command.keys};
    if (!keys.valid()) {
      return say(out, kv_status::bad_command);
    }
    std::int64_t removed = 0;
    for (auto key = keys.next(); key; key = keys.next()) {
      auto* const found = find(*key);
      if (found == nullptr) continue;
      remove(*found);
      ++removed;
    }
    return say(out, kv_status::ok, removed);
  }

  std::size_t run(kv_remove_if const& command, std::span<std::byte> out) noexcept {
    auto* const found = find(command.key);
    kv_status const status = compare(found, command.expected);
    if (status == kv_status::ok) remove(*found);
    return say(out, status);
  }

  std::size_t run(kv_add const& command, std::span<std::byte> out) noexcept {
    if (auto const status = check_sizes(command.key, 0); refused(status)) return say(out, status);
    auto* const found = find(command.key);
    std::int64_t number = 0;
    if (found != nullptr) {
      auto const read = detail::read_decimal(found->value());
      if (!read) return say(out, kv_status::not_a_number);
      number = *read;
    }
    bool const overflow = SYNOD_ADD_OVERFLOW(number, command.amount, &number);
    if (overflow) return say(out, kv_status::overflow);
    detail::decimal const sum{number};
    if (sum.text().size() > limits_.max_value_bytes) return say(out, kv_status::value_too_large);
    if (!has_room(command.key, found, sum.text().size())) return say(out, kv_status::full);
    table_.write(command.key, found, sum.text());
    return say(out, kv_status::ok, number);
  }

  std::size_t run(kv_expire const& command, std::span<std::byte> out) noexcept {
    auto* const found = find(command.key);
    if (found == nullptr) return say(out, kv_status::absent);
    set_lifetime(*found, command.lifetime_ns);
    return say(out, kv_status::ok);
  }

  std::size_t run(kv_expire_if const& command, std::span<std::byte> out) noexcept {
    auto* const found = find(command.key);
    kv_status const status = compare(found, command.expected);
    if (status == kv_status::ok) set_lifetime(*found, command.lifetime_ns);
    return say(out, status);
  }

  std::size_t run(kv_persist const& command, std::span<std::byte> out) noexcept {
    auto* const found = find(command.key);
    if (found == nullptr) return say(out, kv_status::absent);
    bool const had_one = found->deadline().has_value();
    table_.set_deadline(*found, detail::never);
    return say(out, kv_status::ok, had_one ? 1 : 0);
  }

  // --- those of kv_more_commands.hpp, read as the ones of the same shape whose codec is there ---

  std::size_t set_all(bytes_view body, bool if_absent, std::span<std::byte> out) noexcept {
    auto const command = decode<kv_get>(body);
    if (!command || command->key.empty() || !key_list{command->key}.valid()) {
      return say(out, kv_status::bad_command);
    }
    detail::kv_table entries{table_.seed()};  // the last value of each key
    key_list parts{command->key};
    for (auto key = parts.next(); key; key = parts.next()) {
      auto const value = parts.next();
      if (!value) return say(out, kv_status::bad_command);
      if (auto const status = check_sizes(*key, value->size()); refused(status)) {
        return say(out, status);
      }
      entries.write(*key, entries.find_writable(*key), *value);
    }
    std::uint64_t keys = entries.size();  // that are new
    std::uint64_t replaced = 0;
    entries.for_each([&](record const& each) {
      auto* const found = find(each.key());
      if (found == nullptr) return;
      --keys;
      replaced += each.key().size() + found->value().size();
    });
    if (if_absent && keys != entries.size()) {
      return say(out, kv_status::unmet);
    }
    if (table_.size() + keys > limits_.max_keys ||
        table_.bytes() + entries.bytes() - replaced > limits_.max_bytes) {
      return say(out, kv_status::full);
    }
    entries.for_each([&](record const& each) {
      table_.set_deadline(table_.write(each.key(), find(each.key()), each.value()), detail::never);
    });
    return say(out, kv_status::ok);
  }

  std::size_t take(bytes_view body, std::span<std::byte> out) noexcept {
    auto const command = decode<kv_get>(body);
    std::size_t const size = command ? get(command->key, out) : say(out, kv_status::bad_command);
    auto* const found = command ? find(command->key) : nullptr;
    if (found != nullptr) remove(*found);
    return size;
  }

  std::size_t append(bytes_view body, std::span<std::byte> out) noexcept {
    auto const command = decode<kv_remove_if>(body);
    if (!command) return say(out, kv_status::bad_command);
    bytes_view const added = command->expected;
    auto* const found = find(command->key);
    bytes_view const held = found == nullptr ? bytes_view{} : found->value();
    std::size_t const size = held.size() + added.size();
    if (auto const status = check_sizes(command->key, size); refused(status)) {
      return say(out, status);
    }
    if (!has_room(command->key, found, size)) return say(out, kv_status::full);
    if (found == nullptr) {
      table_.add(command->key, added);
    } else {
      table_.append(*found, added);
    }
    return say(out, kv_status::ok, static_cast<std::int64_t>(size));
  }

  std::size_t clear(bytes_view body, std::span<std::byte> out) noexcept {
    if (!body.empty()) return say(out, kv_status::bad_command);
    std::int64_t const gone = table_.size();
    table_ = detail::kv_table{table_.seed()};
    return say(out, kv_status::ok, gone);
  }

  std::size_t get_all(bytes_view body, std::span<std::byte> out) const noexcept {
    auto const question = decode<kv_get>(body);
    if (!question || !key_list{question->key}.valid()) return say(out, kv_status::bad_command);
    return detail::respond_with_all(out, limits_.max_value_bytes, [&](auto const& put) {
      key_list keys{question->key};
      for (auto key = keys.next(); key; key = keys.next()) {
        auto* const found = find(*key);
        put(found != nullptr ? std::optional{found->value()} : std::nullopt);
      }
    });
  }

  std::size_t find_all(bytes_view body, std::span<std::byte> out) const noexcept {
    auto const question = decode<kv_get>(body);
    if (!question) return say(out, kv_status::bad_command);
    detail::record_order found;
    table_.for_each([&](record const& each) {
      if (!detail::is_listed(*each.head(), now_, question->key)) return;
      found.push_back({hash_key<xxh3>(each.key()), each.head()});
    });
    detail::sort(found);
    return detail::respond_with_all(out, limits_.max_value_bytes, [&](auto const& put) {
      for (auto const& [hash, each] : found) put(each->key());
    });
  }

  std::size_t scan(bytes_view body, std::span<std::byte> out) const noexcept {
    std::uint64_t cursor = 0;
    std::uint32_t count = 0;
    bytes_view pattern;
    synod::detail::byte_reader in{body};
    if (!(in.get(cursor) && in.get(count) && in.get(pattern)) || in.at() != body.size()) {
      return say(out, kv_status::bad_command);
    }
    // Matching costs up to the product of the lengths, so long patterns get short pages.
    constexpr std::size_t max_match_steps = std::size_t{1} << 23;
    std::size_t const affordable = max_match_steps / (pattern.size() + 1);
    std::size_t const room = limits_.max_value_bytes / 2;  // the rest is for equal positions
    auto const page =
        detail::scan(table_.records(), cursor, count < max_scan_count ? count : max_scan_count,
                     affordable < room ? affordable : room);
    auto const matching = [&](auto const& put) {
      for (auto const& [position, each] : page.records) {
        if (detail::is_listed(*each, now_, pattern)) put(each->key());
      }
    };
    return detail::respond_with_all(out, limits_.max_value_bytes, matching,
                                    static_cast<std::int64_t>(page.next));
  }

  // So few instructions that the next look-ups begin while this one waits for memory. Measure
  // before adding any: see docs/internals.md.
  SYNOD_FLATTEN SYNOD_NOINLINE std::size_t get(bytes_view key,
                                               std::span<std::byte> out) const noexcept {
    record const* const found = table_.try_find(key);
    if (found == nullptr || found->head()->deadline <= now_ ||
        detail::is_date(found->head()->deadline)) [[unlikely]]
      return get_any(key, out);
    return detail::respond_with(found->value(), out);
  }
  SYNOD_FLATTEN SYNOD_NOINLINE std::size_t get_any(bytes_view key,
                                                   std::span<std::byte> out) const noexcept {
    auto* const found = find(key);
    if (found == nullptr) return say(out, kv_status::absent);
    return detail::respond_with(found->value(), out);
  }

  std::size_t run(kv_exists const& question, std::span<std::byte> out) const noexcept {
    key_list keys{question.keys};
    if (!keys.valid()) return say(out, kv_status::bad_command);
    std::int64_t there = 0;
    for (auto key = keys.next(); key; key = keys.next()) {
      there += find(*key) != nullptr ? 1 : 0;
    }
    return say(out, kv_status::ok, there);
  }

  std::size_t run(kv_remaining const& question, std::span<std::byte> out) const noexcept {
    auto* const found = find(question.key);
    if (found == nullptr) return say(out, kv_status::absent);
    auto const deadline = found->deadline();
    return say(out, kv_status::ok,
               deadline ? static_cast<std::int64_t>((*deadline - now_).ns) : -1);
  }

  std::size_t run(kv_count const&, std::span<std::byte> out) const noexcept {
    return say(out, kv_status::ok, table_.size());
  }

  // The record of a key that has not come to its end, or null.
  record const* find(bytes_view key) const noexcept {
    record const* const found = table_.find(key);
    return found != nullptr && has_ended(*found) ? nullptr : found;
  }
  record* find(bytes_view key) noexcept {
    record* const found = table_.find_writable(key);
    if (found == nullptr || !has_ended(*found)) return found;
    remove(*found);
    return nullptr;
  }
  bool has_ended(record const& of) const noexcept {
    return detail::has_passed(of.head()->deadline, now_);
  }
  void remove(record const& gone) noexcept { table_.remove(*gone.head()); }

  static bool refused(kv_status status) noexcept { return status != kv_status::ok; }

  kv_status check_sizes(bytes_view key, std::size_t value_bytes) const noexcept {
    if (key.size() > limits_.max_key_bytes) return kv_status::key_too_large;
    if (value_bytes > limits_.max_value_bytes) return kv_status::value_too_large;
    return kv_status::ok;
  }

  // Whether the key may have a value of so many bytes; `found` is its record now.
  bool has_room(bytes_view key, record const* found, std::size_t value_bytes) const noexcept {
    if (found == nullptr) {
      return table_.size() < limits_.max_keys &&
             table_.bytes() + key.size() + value_bytes <= limits_.max_bytes;
    }
    return table_.bytes() - found->value().size() + value_bytes <= limits_.max_bytes;
  }

  kv_status compare(record const* found, bytes_view expected) const noexcept {
    if (found == nullptr) return kv_status::absent;
    bool const equal = detail::same_bytes(found->value(), expected);
    return equal ? kv_status::ok : kv_status::unmet;
  }

  void set_lifetime(record& found, std::int64_t ns) noexcept {
    if (ns <= 0) return remove(found);
    table_.set_deadline(found, now_ + duration{static_cast<std::uint64_t>(ns)});
  }

  kv_limits limits_;
  instant now_;
  detail::kv_table table_;
};

static_assert(state_machine<kv>);
static_assert(queryable<kv>);
static_assert(freezable<kv>);
static_assert(keeps_time<kv>);

}  // namespace synod::inline SYNOD_ABI::machine

template <>
inline constexpr bool synod::detail::reads_snapshot_once<synod::machine::kv> = true;

#include "synod/base/detail/restore_macros.inc"
