// SPDX-License-Identifier: BSL-1.0
#include "apps/server/keyspace.hpp"

#include <algorithm>

#include "apps/server/database.hpp"
#include "synod/machine/kv_more_commands.hpp"

namespace synod_server {

using namespace arguments;

namespace {

namespace machine = synod::machine;
using machine::kv_verb;

constexpr std::uint64_t far_future = machine::detail::first_date;
constexpr std::int64_t latest_date_ms = (std::int64_t{1} << 62) - 2;

kv_verb kv_verb_of(std::span<std::byte const> entry) { return static_cast<kv_verb>(entry.front()); }

// The keys that a command may change. Each such command starts with a key, or a list of them.
void for_each_target(std::span<std::byte const> entry, auto const& visit) {
  if (entry.empty()) return;
  kv_verb const what = kv_verb_of(entry);
  bool const changes_keys = (what >= kv_verb::set && what <= kv_verb::persist) ||
                            (what >= kv_verb::set_all && what <= kv_verb::append);
  if (!changes_keys) return;
  auto const first = machine::key_list{entry.subspan(1)}.next();
  if (!first) return;
  bool const has_values = what == kv_verb::set_all || what == kv_verb::set_all_new;
  if (!has_values && what != kv_verb::remove) return visit(text_of_bytes(*first));
  machine::key_list list{*first};
  while (auto const key = list.next()) {
    visit(text_of_bytes(*key));
    if (has_values) list.next();
  }
}

bool has_written(kv_verb what, std::span<std::byte const> response) {
  auto const result = synod::decode<machine::kv_response>(response).value();
  return result.status == machine::kv_status::ok && what != kv_verb::remove &&
         (what != kv_verb::persist || result.number != 0);
}

}  // namespace

std::optional<std::int64_t> calendar_ms() noexcept {
  auto const date = static_cast<std::int64_t>(synod::detail::current_date.unix_ms);
  return date != 0 && !synod::detail::current_date.stands_still ? std::optional{date}
                                                                : std::nullopt;
}

bool writes_watched_key(std::span<std::byte const> entry, machine::kv const& watches) {
  bool found = false;
  for_each_target(entry, [&](std::string_view key) {
    found = found || machine::detail::kv_access::find(watches, bytes_of(key)) != nullptr;
  });
  return found;
}

std::span<std::byte const> keyspace::apply(std::span<std::byte const> entry) {
  thread_local byte_list buffer;
  buffer.resize(kv_.max_response_bytes());
  auto const first = [](std::size_t size) { return std::span{buffer}.first(size); };
  kv_verb const what = kv_verb_of(entry);
  if (what == kv_verb::find || what == kv_verb::scan) {
    keys_.shrink_if_sparse();
    return first(budget_.charge(search_cost(entry)) ? kv_.query(entry, buffer) : 0);
  }
  if (auto const ttl = what == kv_verb::remaining ? far_ttl_ms(entry) : std::nullopt) {
    return first(synod::detail::respond(
        machine::kv_response{machine::kv_status::ok, far_ttl_code(*ttl)}, buffer));
  }
  if (what == kv_verb::clear) keys_.clear();
  for_each_target(entry, [&](std::string_view key) {
    if (what != kv_verb::remove && what != kv_verb::append) get(key);  // charges for a copy
    keys_.preserve(key);
  });
  auto const response = first(kv_.apply({}, entry, buffer));
  budget_.charge((entry.size() + response.size()) / step_budget::bytes_per_step);
  if (has_written(what, response)) {
    for_each_target(entry, [&](std::string_view key) { watches_.erase(key); });
  }
  return response;
}

std::optional<std::int64_t> keyspace::far_ttl_ms(std::span<std::byte const> entry) const {
  auto const key = machine::key_list{entry.subspan(1)}.next();
  auto const* const found = key ? keys_.find(text_of_bytes(*key)) : nullptr;
  if (found == nullptr || found->deadline().value_or(synod::instant{}).ns < far_future)
    return std::nullopt;
  return unix_ms_of(*found->deadline()) - calendar_ms().value_or(now_ms());
}

std::uint64_t keyspace::search_cost(std::span<std::byte const> entry) const {
  std::uint64_t examined = kv_.size();
  if (kv_verb_of(entry) == kv_verb::scan) {
    constexpr std::uint64_t segment = 500;
    auto const count = synod::decode<machine::kv_scan>(entry.subspan(1)).value().count;
    examined = std::min(examined, segment + std::min(count, machine::kv::max_scan_count));
  }
  std::uint64_t const key_bytes =
      std::min<std::uint64_t>(kv_.bytes() / std::max(kv_.size(), 1U), kv_.limits().max_key_bytes);
  return examined * (10 + key_bytes * entry.size() / 256);
}

template <class Body>
std::span<std::byte const> keyspace::run(Body const& body) {
  byte_list entry;
  encode_into(body, entry);
  return apply(entry);
}

void keyspace::roll_back() {
  keys_.roll_back();
  watches_.roll_back();
}

std::optional<std::string_view> keyspace::get(std::string_view key) {
  auto const* const found = keys_.find(key);
  if (found == nullptr) return std::nullopt;
  budget_.charge(found->value().size() / step_budget::bytes_per_step);
  return text_of_bytes(found->value());
}

bool keyspace::store(machine::kv_set const& body, reply_writer& reply) {
  auto const response = run(body);
  if (has_written(kv_verb::set, response)) return true;
  render({}, response, reply);
  return false;
}

bool keyspace::put(std::string_view key, std::string_view value, reply_writer& reply) {
  return store(
      {.key = bytes_of(key), .value = bytes_of(value), .lifetime = machine::kv_lifetime::keep},
      reply);
}

bool keyspace::rename(std::string_view from, std::string_view to, reply_writer& reply) {
  auto const& source = *keys_.find(from);
  machine::kv_set body{.key = bytes_of(to), .value = source.value()};
  auto const deadline = source.deadline();
  bool const is_far = deadline && deadline->ns >= far_future;
  if (deadline && !is_far) {
    body.lifetime = machine::kv_lifetime::limited;
    body.limit = *deadline - kv_.now();
  }
  if (!store(body, reply)) return false;
  if (is_far) keys_.set_deadline(to, *deadline);
  keys_.erase(from);
  return true;
}

std::int64_t keyspace::unix_ms_of(synod::instant time) const noexcept {
  if (time.ns >= far_future) return static_cast<std::int64_t>(time.ns - far_future);
  return epoch_ms_ + static_cast<std::int64_t>(time.ns / ns_of_millisecond);
}

std::optional<std::int64_t> keyspace::expiry_of(std::string_view key) const {
  auto const* const found = keys_.find(key);
  if (found == nullptr || !found->deadline()) return std::nullopt;
  return unix_ms_of(*found->deadline());
}

bool keyspace::can_expire_at(std::int64_t time) const noexcept {
  return budget_.is_protocol_9() || fits_ttl(time);
}

bool keyspace::fits_ttl(std::int64_t time) const noexcept {
  return time <= now_ms() + INT64_MAX / ns_of_millisecond;
}

void keyspace::expire_at(std::string_view key, std::int64_t time, bool is_absolute) {
  auto const today = is_absolute ? calendar_ms() : std::nullopt;
  if (today && time <= *today) return void(run(machine::kv_expire{bytes_of(key), 0}));
  if (today || !fits_ttl(time)) {
    run(machine::kv_expire{bytes_of(key), INT64_MAX});
    return keys_.set_deadline(
        key, {far_future + static_cast<std::uint64_t>(std::min(time, latest_date_ms))});
  }
  std::int64_t const left = std::max(time, now_ms()) - now_ms();
  run(machine::kv_expire{bytes_of(key), left * ns_of_millisecond});
}

void keyspace::persist(std::string_view key) { run(machine::kv_persist{bytes_of(key)}); }

void keyspace::watch(argument_list names, synod::log_index now, std::uint32_t max_mib) {
  for (std::string_view const key : names) {
    if (key.size() > kv_.limits().max_key_bytes) continue;
    if (!is_unchanged(key, INT64_MAX)) watches_.erase(key);
    std::string state(1, keys_.find(key) != nullptr ? '+' : '-');
    watches_.use(key, state.append(std::to_string(now.value)), now);
  }
  watches_.evict_down_to(max_mib, now);
}

bool keyspace::is_unchanged(std::string_view key, std::int64_t since_index) const {
  if (key.size() > kv_.limits().max_key_bytes) return true;  // it can never exist
  auto const* const found = watches_.find(key);
  if (found == nullptr) return false;
  std::string_view const state = text_of_bytes(found->value());
  bool const exists = keys_.find(key) != nullptr;
  return state.starts_with(exists ? '+' : '-') && integer_in(state.substr(1)) <= since_index;
}

}  // namespace synod_server
