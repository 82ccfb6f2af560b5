// SPDX-License-Identifier: BSL-1.0
#include "apps/server/redis_machine.hpp"

#include <algorithm>

#include "apps/server/batch_runner.hpp"
#include "apps/server/keyspace.hpp"

namespace synod_server {

namespace {

std::size_t copy_response(std::span<std::byte const> response, std::span<std::byte> out) {
  if (response.size() <= out.size()) std::copy(response.begin(), response.end(), out.begin());
  return response.size();
}

}  // namespace

std::size_t redis_machine::apply_batch(synod::log_index index, bytes_view entry,
                                       std::span<std::byte> out) {
  auto const batch = decode_batch(entry);
  if (!batch) return keys_.apply(index, entry, out);  // which rejects it
  observe_wall_clock(batch->unix_ms);
  step_budget budget{batch->limits.steps, batch->limits.charges_slow_instructions};
  keyspace keys{keys_, watches_, budget, *epoch_ms_};
  std::string const response = run_batch(*batch, index, keys, scripts_, max_response_bytes());
  return copy_response(arguments::bytes_of(response), out);
}

std::size_t redis_machine::apply_watched(bytes_view entry, std::span<std::byte> out) {
  if (!writes_watched_key(entry, watches_)) return keys_.apply({}, entry, out);
  step_budget unlimited{UINT64_MAX};
  return copy_response(keyspace{keys_, watches_, unlimited, 0}.apply(entry), out);
}

// The epoch ignores jitter, so that EXPIRETIME returns what EXPIREAT set. It moves forward after
// replicated time has paused. A reading that seems early has usually just waited for a leader.
void redis_machine::observe_wall_clock(std::int64_t unix_ms) {
  constexpr std::int64_t max_ahead_ms = 100;
  constexpr std::int64_t max_behind_ms = 5000;
  auto const seen = unix_ms - static_cast<std::int64_t>(now().ns / arguments::ns_of_millisecond);
  if (!epoch_ms_ || seen > *epoch_ms_ + max_ahead_ms || seen < *epoch_ms_ - max_behind_ms) {
    epoch_ms_ = seen;
  }
}

bool redis_machine::allowed_when_full(bytes_view entry) noexcept {
  auto const batch = decode_batch(entry);
  return batch ? batch->limits.quota_bytes == 0 : kv::allowed_when_full(entry);
}

std::uint64_t redis_machine::fingerprint() const noexcept {
  if (!epoch_ms_) return keys_.fingerprint();
  synod::detail::fingerprint_fold fold;
  fold.number(static_cast<std::uint64_t>(*epoch_ms_));
  for (kv const* const part : {&scripts_, &watches_, &keys_}) fold.number(part->fingerprint());
  return fold.value();
}

byte_list redis_machine::frozen::prefix() {
  byte_list out;
  if (!epoch_ms) return out;
  synod::machine::detail::append(out, static_cast<std::uint8_t>(batch_tag), *epoch_ms);
  for (auto* const part : {&scripts, &watches}) {
    synod::machine::detail::append(out, static_cast<std::uint32_t>(part->saved_size()));
    part->append_from(0, out, SIZE_MAX);
  }
  return out;
}

void redis_machine::save(byte_list& out) const {
  byte_list const first = freeze().prefix();
  out.insert(out.end(), first.begin(), first.end());
  keys_.save(out);
}

synod::result<redis_machine> redis_machine::restored(bytes_view snapshot) const {
  redis_machine whole{synod::machine::detail::kv_access::seed(keys_)};
  std::vector<std::pair<kv*, bytes_view>> parts;
  synod::detail::byte_reader in{snapshot};
  if (is_batch(snapshot)) {
    constexpr std::int64_t max_epoch = std::int64_t{1} << 50;
    std::uint8_t tag = 0;
    std::int64_t& epoch = whole.epoch_ms_.emplace();
    parts = {{&whole.scripts_, {}}, {&whole.watches_, {}}};
    if (!(in.get(tag) && in.get(epoch) && in.get(parts[0].second) && in.get(parts[1].second))) {
      return in.error();
    }
    if (epoch < -max_epoch || epoch > max_epoch) {
      return synod::error{synod::errc::bad_input, "server: the wall clock is out of range", 1};
    }
  }
  parts.emplace_back(&whole.keys_, snapshot.subspan(in.at()));
  for (auto const& [into, part] : parts) {
    auto read = keys_.restored(part);
    if (!read) {
      synod::error wrong = read.error();
      wrong.place += static_cast<std::size_t>(part.data() - snapshot.data());
      return wrong;
    }
    *into = std::move(*read);
  }
  return whole;
}

}  // namespace synod_server
