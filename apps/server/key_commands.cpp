// SPDX-License-Identifier: BSL-1.0
#include "apps/server/key_commands.hpp"

#include <algorithm>

#include "apps/server/database.hpp"
#include "apps/server/set_options.hpp"

namespace synod_server {

using namespace arguments;

namespace {

// Runs a command that is one `kv` command. Returns whether that succeeded.
bool run_translated(key_command const& call) {
  translation plain;
  translate(call.info, call.words, plain);
  if (!plain.error.empty()) return call.reply.error(plain.error), false;
  auto const response = call.keys.apply(plain.command);
  render(plain, response, call.reply);
  return !response.empty() && response[0] == static_cast<std::byte>(synod::machine::kv_status::ok);
}

// As Unix time in milliseconds. Writes the error if the argument is invalid.
std::optional<std::int64_t> read_expiry(key_command const& call, expiry_argument const& given,
                                        std::int64_t least) {
  auto const count = integer_in(given.count);
  if (!count) return call.reply.error(not_an_integer), std::nullopt;
  std::int64_t time = 0;
  if (*count < least || __builtin_mul_overflow(*count, given.unit_ms, &time) ||
      __builtin_add_overflow(time, given.is_absolute ? 0 : call.keys.now_ms(), &time) ||
      !call.keys.can_expire_at(time)) {
    return call.reply.error(expiry_error(call.info.name)), std::nullopt;
  }
  return time;
}

// Whether only `expire_at` can set it.
bool is_date(key_command const& call, expiry_argument const& given) {
  return given.is_absolute || (call.keys.budget().is_protocol_9() && given.unit_ms != 0 &&
                               exceeds_nanoseconds(given.count, given.unit_ms * ns_of_millisecond));
}

void run_setex(key_command const& call, std::int64_t unit_ms) {
  expiry_argument const given{call.words[2], unit_ms};
  if (!is_date(call, given)) return void(run_translated(call));
  auto const time = read_expiry(call, given, 1);
  if (!time || !call.keys.put(call.words[1], call.words[3], call.reply)) return;
  call.keys.expire_at(call.words[1], *time, false);
  call.reply.simple("OK");
}

void run_mget(key_command const& call) {
  if (!call.keys.budget().is_protocol_9()) return void(run_translated(call));
  call.reply.array(call.words.size() - 1);
  for (std::string_view const key : call.words.subspan(1)) {
    auto const value = call.keys.get(key);
    value ? call.reply.bulk(*value) : call.reply.null();
    if (call.reply.size() > call.max_response_bytes) call.keys.budget().fail(response_too_long);
    if (call.keys.budget().error() != nullptr) return;
  }
}

void run_set(key_command const& call) {
  auto const given = parse_set_options(call.words.subspan(3), "keepttl");
  if (!given || !is_date(call, given->expiry)) return void(run_translated(call));
  auto const time = read_expiry(call, given->expiry, 1);
  if (!time) return;
  std::vector<std::string_view> plain{call.words[0], call.words[1], call.words[2]};
  if (given->nx || given->xx) plain.emplace_back(given->nx ? "nx" : "xx");
  if (given->get) plain.emplace_back("get");
  if (run_translated({call.info, plain, call.keys, call.reply})) {
    call.keys.expire_at(call.words[1], *time, given->expiry.is_absolute);
  }
}

void run_getex(key_command const& call) {
  auto const given = parse_set_options(call.words.subspan(2), "persist");
  if (!given || given->nx || given->xx || given->get) return call.reply.error(syntax_error);
  auto const value = call.keys.get(call.words[1]);
  if (!value) return call.reply.null();
  if (given->expiry.unit_ms == 0) {
    call.reply.bulk(*value);
    if (given->has_ttl_flag) call.keys.persist(call.words[1]);
  } else if (auto const time = read_expiry(call, given->expiry, 1)) {
    call.reply.bulk(*value);
    call.keys.expire_at(call.words[1], *time, given->expiry.is_absolute);
  }
}

void run_expire(key_command const& call, std::int64_t unit_ms, bool is_absolute) {
  bool nx = false, xx = false, gt = false, lt = false;
  for (std::string_view const word : call.words.subspan(3)) {
    auto const sets = [word](bool& flag, std::string_view name) {
      flag = flag || same_word(word, name);
      return same_word(word, name);
    };
    if (!sets(nx, "nx") && !sets(xx, "xx") && !sets(gt, "gt") && !sets(lt, "lt")) {
      return call.reply.error(std::string{"ERR Unsupported option "}.append(word.substr(0, 128)));
    }
  }
  if (nx && (xx || gt || lt)) {
    return call.reply.error("ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (gt && lt)
    return call.reply.error("ERR GT and LT options at the same time are not compatible");
  auto const time = read_expiry(call, {call.words[2], unit_ms, is_absolute}, INT64_MIN);
  if (!time) return;
  std::int64_t const current = call.keys.expiry_of(call.words[1]).value_or(INT64_MAX);
  bool const is_skipped = !call.keys.get(call.words[1]) || (current == INT64_MAX ? xx : nx) ||
                          (gt && *time <= current) || (lt && *time >= current);
  if (!is_skipped) call.keys.expire_at(call.words[1], *time, is_absolute);
  call.reply.integer(is_skipped ? 0 : 1);
}

void run_expiretime(key_command const& call, std::int64_t unit_ms) {
  if (!call.keys.get(call.words[1])) return call.reply.integer(-2);
  auto const time = call.keys.expiry_of(call.words[1]);
  call.reply.integer(time ? (*time + unit_ms / 2) / unit_ms : -1);
}

void run_getrange(key_command const& call) {
  auto const from = integer_in(call.words[2]);
  auto const to = integer_in(call.words[3]);
  if (!from || !to) return call.reply.error(not_an_integer);
  std::string_view const value = call.keys.get(call.words[1]).value_or("");
  std::int64_t const size = std::ssize(value);
  auto const offset = [size](std::int64_t at) {
    return static_cast<std::size_t>(std::clamp<std::int64_t>(at < 0 ? at + size : at, 0, size));
  };
  bool const is_empty = offset(*from) > offset(*to) || (*from < 0 && *to < *from);
  call.reply.bulk(is_empty ? "" : value.substr(offset(*from), offset(*to) - offset(*from) + 1));
}

void run_setrange(key_command const& call) {
  auto const offset = integer_in(call.words[2]);
  std::string_view const patch = call.words[3];
  if (!offset) return call.reply.error(not_an_integer);
  if (*offset < 0) return call.reply.error("ERR offset is out of range");
  std::string value{call.keys.get(call.words[1]).value_or("")};
  if (patch.empty()) return call.reply.integer(std::ssize(value));
  if (*offset > std::int64_t{call.keys.data().limits().max_value_bytes} - std::ssize(patch)) {
    return call.reply.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
  }
  auto const at = static_cast<std::size_t>(*offset);
  value.resize(std::max(value.size(), at + patch.size()));
  patch.copy(value.data() + at, patch.size());
  if (call.keys.put(call.words[1], value, call.reply)) call.reply.integer(std::ssize(value));
}

void run_rename(key_command const& call, bool if_absent) {
  std::string_view const from = call.words[1];
  std::string_view const to = call.words[2];
  if (!call.keys.get(from)) return call.reply.error("ERR no such key");
  if (if_absent && call.keys.get(to)) return call.reply.integer(0);
  if (from != to && !call.keys.rename(from, to, call.reply)) return;
  if_absent ? call.reply.integer(1) : call.reply.simple("OK");
}

void run_time(key_command const& call) {
  call.reply.array(2);
  call.reply.bulk(std::to_string(call.keys.now_ms() / 1000));
  call.reply.bulk(std::to_string(call.keys.now_ms() % 1000 * 1000));
}

}  // namespace

void run_key_command(key_command const& call) {
  switch (call.info.what) {
    case verb::ping:
    case verb::echo:
    case verb::select: return run_stateless_command(call.info, call.words, call.reply);
    case verb::set: return run_set(call);
    case verb::setex: return run_setex(call, 1000);
    case verb::psetex: return run_setex(call, 1);
    case verb::mget: return run_mget(call);
    case verb::getex: return run_getex(call);
    case verb::expire: return run_expire(call, 1000, false);
    case verb::pexpire: return run_expire(call, 1, false);
    case verb::expireat: return run_expire(call, 1000, true);
    case verb::pexpireat: return run_expire(call, 1, true);
    case verb::expiretime: return run_expiretime(call, 1000);
    case verb::pexpiretime: return run_expiretime(call, 1);
    case verb::getrange: return run_getrange(call);
    case verb::setrange: return run_setrange(call);
    case verb::incrbyfloat: return run_incrbyfloat(call);
    case verb::lcs: return run_lcs(call);
    case verb::rename: return run_rename(call, false);
    case verb::renamenx: return run_rename(call, true);
    case verb::time: return run_time(call);
    default: run_translated(call);
  }
}

}  // namespace synod_server
