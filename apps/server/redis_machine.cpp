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

std::string part_key(std::uint64_t batch, std::uint32_t position) {
  return std::to_string(batch) + ":" + std::to_string(position);
}

}  // namespace

std::size_t redis_machine::apply_batch(synod::log_index index, bytes_view entry,
                                       std::span<std::byte> out) {
  auto const batch = decode_batch(entry);
  if (!batch) return keys_.apply(index, entry, out);  // which rejects it
  observe_wall_clock(calendar_ms().value_or(batch->unix_ms));
  // Parts whose node has died are dropped once no request timeout can still be running.
  constexpr std::uint64_t part_ttl_ns = synod::seconds(600).ns;
  undoable_table{parts_}.evict_down_to(0, {now().ns - std::min(now().ns, part_ttl_ns)});
  std::string response = "+OK\r\n";
  if (batch->kind == batch_kind::part) {
    keep_part(*batch);
  } else if (batch->parts == 0) {
    response = run(*batch, index);
  } else if (auto const commands = take_parts(*batch)) {
    command_batch whole = *batch;
    whole.commands = *commands;
    response = run(whole, index);
  } else {
    response = std::string{"-"}
                   .append(discarded_because)
                   .append("TRYAGAIN too many large transactions are pending\r\n");
  }
  if (batch->limits.response_mib != 0 && response.size() > max_response_bytes())
    mailbox_.deliver(batch->id, std::exchange(response, long_response_mark));
  return copy_response(arguments::bytes_of(response), out);
}

std::string redis_machine::run(command_batch const& batch, synod::log_index index) {
  step_budget budget{batch.limits.steps, batch.limits.is_protocol_9};
  keyspace keys{keys_, watches_, budget, *epoch_ms_};
  return run_batch(batch, index, keys, scripts_,
                   std::max(max_response_bytes(), std::size_t{batch.limits.response_mib} << 20));
}

void redis_machine::keep_part(command_batch const& part) {
  undoable_table table{parts_};
  table.use(part_key(part.id, part.parts), arguments::text_of_bytes(part.commands), {now().ns + 1});
  table.evict_down_to(2 * batch_limits::max_mib, {UINT64_MAX});
}

std::optional<byte_list> redis_machine::take_parts(command_batch const& last) {
  undoable_table table{parts_};
  byte_list commands;
  for (std::uint32_t i = 0; i < last.parts; ++i) {
    auto const* const found = table.find(part_key(last.id, i));
    if (found == nullptr) return std::nullopt;
    commands.insert(commands.end(), found->value().begin(), found->value().end());
    table.erase(part_key(last.id, i));
  }
  if (!count_commands(commands)) return std::nullopt;
  return commands;
}

std::size_t redis_machine::apply_in_keyspace(bytes_view entry, std::span<std::byte> out) {
  if (!asks_for_ttl(entry) && !writes_watched_key(entry, watches_))
    return keys_.apply({}, entry, out);
  step_budget unlimited{UINT64_MAX};
  return copy_response(keyspace{keys_, watches_, unlimited, epoch_ms_.value_or(0)}.apply(entry),
                       out);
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
  if (parts_.size() != 0) fold.number(parts_.fingerprint());
  return fold.value();
}

byte_list redis_machine::frozen::prefix() {
  byte_list out;
  if (!epoch_ms) return out;
  synod::machine::detail::append(out, static_cast<std::uint8_t>(parts ? parts_tag : batch_tag),
                                 *epoch_ms);
  for (auto* const part : {&scripts, &watches, parts ? &*parts : nullptr}) {
    if (part == nullptr) break;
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
  whole.mailbox_ = mailbox_;
  bool const has_parts = !snapshot.empty() && snapshot.front() == parts_tag;
  if (is_batch(snapshot) || has_parts) {
    constexpr std::int64_t max_epoch = std::int64_t{1} << 50;
    std::uint8_t tag = 0;
    std::int64_t& epoch = whole.epoch_ms_.emplace();
    parts = {{&whole.scripts_, {}}, {&whole.watches_, {}}};
    if (has_parts) parts.emplace_back(&whole.parts_, bytes_view{});
    if (!in.get(tag) || !in.get(epoch)) return in.error();
    for (auto& each : parts) {
      if (!in.get(each.second)) return in.error();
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
