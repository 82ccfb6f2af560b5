// SPDX-License-Identifier: BSL-1.0
#include "apps/server/database.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>

#include "apps/server/set_options.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/machine/kv_more_commands.hpp"

namespace synod_server {

using namespace arguments;

namespace {

namespace machine = synod::machine;

template <class Number>
std::optional<Number> number_in(std::string_view text) {
  Number value = 0;
  auto const [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (wrong != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

constexpr std::size_t max_pattern_bytes = 8192;  // the longest key with every byte escaped
constexpr std::int64_t ns_of_second = 1'000'000'000;

// A count of units as nanoseconds; nothing where that does not fit.
std::optional<std::int64_t> lifetime(std::string_view text, std::int64_t unit) {
  auto const count = integer_in(text);
  std::int64_t ns = 0;
  if (!count || __builtin_mul_overflow(*count, unit, &ns)) return std::nullopt;
  return ns;
}

constexpr bool is_as_long_as_values(reply_form form) noexcept {
  return form >= reply_form::old_value && form <= reply_form::length;
}

machine::kv_scan scan_in(translation const& asked) {
  return synod::decode<machine::kv_scan>(std::span{asked.command}.subspan(1)).value();
}

void make_full_scan(translation& asked) {
  byte_list find;
  encode_into(machine::kv_find{scan_in(asked).pattern}, find);
  asked.command = std::move(find);
  asked.form = reply_form::scanned_keys;
}

class translator {
 public:
  translator(command_info const& info, argument_list words, translation& into,
             batch_limits const& limits, std::uint8_t resp)
      : info_(info), words_(words), into_(into), limits_(limits), resp_(resp) {}

  void run() {
    switch (info_.what) {
      case verb::get: return ask(machine::kv_get{key()}, reply_form::value);
      case verb::strlen: return ask(machine::kv_get{key()}, reply_form::length);
      case verb::type: return type();
      case verb::set: return set();
      case verb::setnx: return setnx();
      case verb::setex: return set_for(ns_of_second);
      case verb::psetex: return set_for(ns_of_millisecond);
      case verb::getset: return getset();
      case verb::getdel: return tell(machine::kv_take{key()}, reply_form::old_value);
      case verb::append: return append();
      case verb::mget: return ask(machine::kv_get_all{keys()}, reply_form::values);
      case verb::mset: return set_all(false);
      case verb::msetnx: return set_all(true);
      case verb::keys: return match(machine::kv_find{key()}, reply_form::keys);
      case verb::scan: return scan();
      case verb::flush: return flush();
      case verb::del: return del();
      case verb::exists: return exists();
      case verb::incr: return add(1);
      case verb::decr: return add(-1);
      case verb::incrby: return add_argument(1);
      case verb::decrby: return add_argument(-1);
      case verb::expire: return expire(ns_of_second);
      case verb::pexpire: return expire(ns_of_millisecond);
      case verb::persist: return tell(machine::kv_persist{key()}, reply_form::number);
      case verb::ttl: return remaining(reply_form::seconds_left);
      case verb::pttl: return remaining(reply_form::milliseconds_left);
      case verb::dbsize: return ask(machine::kv_count{}, reply_form::number);
      case verb::synod: return synod();
      default:
        if (info_.what > verb::synod && info_.what < verb::multi) return as_batch();
        return refuse("ERR not a data command");
    }
  }

 private:
  void refuse(std::string text) { into_.error = std::move(text); }
  std::span<std::byte const> key() const { return bytes_of(words_[1]); }

  template <class Body>
  void tell(Body const& body, reply_form form) {
    into_.form = form;
    into_.replies_value = is_as_long_as_values(form);
    encode_into(body, into_.command);
  }
  template <class Body>
  void ask(Body const& body, reply_form form) {
    tell(body, form);
    into_.how = synod::delivery::question;
    into_.only_reads = true;
  }
  void as_batch() {
    byte_list list;
    append_command(list, words_);
    translate_batch({.limits = limits_, .resp = resp_, .commands = list}, info_.may_store(), into_);
    into_.only_reads = info_.has_flag("readonly");
  }
  // Only the log has the exact time.
  void remaining(reply_form form) {
    tell(machine::kv_remaining{key()}, form);
    into_.only_reads = true;
  }

  byte_list keys() const {
    byte_list list;
    for (std::string_view const word : words_.subspan(1)) {
      machine::append_key(list, bytes_of(word));
    }
    return list;
  }
  void type() { ask(machine::kv_exists{keys()}, reply_form::type); }
  void exists() { ask(machine::kv_exists{keys()}, reply_form::number); }
  void del() { tell(machine::kv_remove{keys()}, reply_form::number); }

  void add(std::int64_t amount) { tell(machine::kv_add{key(), amount}, reply_form::number); }
  void add_argument(std::int64_t sign) {
    auto const amount = integer_in(words_[2]);
    if (!amount) return refuse(not_an_integer);
    if (sign < 0 && *amount == std::numeric_limits<std::int64_t>::min()) {
      return refuse("ERR decrement would overflow");
    }
    add(sign * *amount);
  }

  void expire(std::int64_t unit) {
    if (words_.size() > 3 || is_far(words_[2], unit)) return as_batch();
    if (auto const ns = lifetime_in(words_[2], unit)) {
      tell(machine::kv_expire{key(), *ns}, reply_form::one_or_zero);
    }
  }
  bool is_far(std::string_view count, std::int64_t unit) const {
    return exceeds_nanoseconds(count, unit);
  }
  // In nanoseconds; refused where it is no number, or does not fit.
  std::optional<std::int64_t> lifetime_in(std::string_view count, std::int64_t unit) {
    auto const ns = lifetime(count, unit);
    if (!ns) integer_in(count) ? refuse_lifetime() : refuse(not_an_integer);
    return ns;
  }
  void refuse_lifetime() { refuse(expiry_error(info_.name)); }

  machine::kv_set set_to(std::string_view value) const {
    machine::kv_set body;
    body.key = key();
    body.value = bytes_of(value);
    return body;
  }
  void set_for(std::int64_t unit) {
    if (is_far(words_[2], unit)) return as_batch();
    machine::kv_set body = set_to(words_[3]);
    if (set_lifetime(body, words_[2], unit)) tell(body, reply_form::ok);
  }
  void getset() {
    machine::kv_set body = set_to(words_[2]);
    body.want_old = true;
    tell(body, reply_form::old_value);
  }
  void append() { tell(machine::kv_append{key(), bytes_of(words_[2])}, reply_form::number); }
  void set_all(bool if_absent) {
    if (words_.size() % 2 == 0) {
      return refuse(arity_error(info_.name));
    }
    if_absent ? tell(machine::kv_set_all_new{keys()}, reply_form::one_or_zero)
              : tell(machine::kv_set_all{keys()}, reply_form::ok);
  }
  void flush() {
    if (words_.size() > 2 ||
        (words_.size() == 2 && !same_word(words_[1], "sync") && !same_word(words_[1], "async"))) {
      return refuse("ERR syntax error");
    }
    tell(machine::kv_clear{}, reply_form::ok);
  }
  template <class Body>
  void match(Body const& body, reply_form form) {
    if (body.pattern.size() <= max_pattern_bytes) return ask(body, form);
    refuse("ERR the pattern is longer than " + std::to_string(max_pattern_bytes) + " bytes");
  }
  void scan() {
    auto const cursor = number_in<std::uint64_t>(words_[1]);
    if (!cursor) return refuse("ERR invalid cursor");
    machine::kv_scan body{.cursor = *cursor, .pattern = bytes_of("*")};
    bool wants_strings = true;
    if (words_.size() % 2 != 0) return refuse("ERR syntax error");
    for (std::size_t i = 2; i < words_.size(); i += 2) {
      std::string_view const value = words_[i + 1];
      if (same_word(words_[i], "match")) {
        body.pattern = bytes_of(value);
      } else if (same_word(words_[i], "type")) {
        wants_strings = same_word(value, "string");
      } else if (same_word(words_[i], "count")) {
        auto const count = integer_in(value);
        if (!count) return refuse(not_an_integer);
        if (*count < 1) return refuse("ERR syntax error");
        body.count = static_cast<std::uint32_t>(std::min<std::int64_t>(*count, UINT32_MAX));
      } else {
        return refuse("ERR syntax error");
      }
    }
    wants_strings ? match(body, reply_form::page)
                  : ask(machine::kv_count{}, reply_form::empty_page);
  }

  void setnx() {
    machine::kv_set body = set_to(words_[2]);
    body.condition = machine::kv_condition::if_absent;
    tell(body, reply_form::one_or_zero);
  }

  void set() {
    machine::kv_set body = set_to(words_[2]);
    if (words_.size() == 3) return tell(body, reply_form::ok);
    auto const given = parse_set_options(words_.subspan(3), "keepttl");
    if (!given) return refuse(syntax_error);
    auto const& [count, unit_ms, is_absolute] = given->expiry;
    if (is_absolute || is_far(count, unit_ms * ns_of_millisecond)) return as_batch();
    if (unit_ms != 0 && !set_lifetime(body, count, unit_ms * ns_of_millisecond)) return;
    if (given->has_ttl_flag) body.lifetime = machine::kv_lifetime::keep;
    if (given->nx) body.condition = machine::kv_condition::if_absent;
    if (given->xx) body.condition = machine::kv_condition::if_present;
    body.want_old = given->get;
    tell(body, given->get ? reply_form::old_value : reply_form::ok_or_null);
  }
  bool set_lifetime(machine::kv_set& body, std::string_view count, std::int64_t unit) {
    auto const ns = lifetime_in(count, unit);
    if (!ns) return false;
    if (*ns <= 0) {
      refuse_lifetime();
      return false;
    }
    body.lifetime = machine::kv_lifetime::limited;
    body.limit = synod::nanoseconds(static_cast<std::uint64_t>(*ns));
    return true;
  }

  // --- SYNOD ---

  void synod() {
    std::string_view const sub = words_[1];
    if (same_word(sub, "unlock")) {
      if (!needs(4, "UNLOCK key token")) return;
      return tell(machine::kv_remove_if{bytes_of(words_[2]), bytes_of(words_[3])},
                  reply_form::one_or_zero);
    }
    if (same_word(sub, "renew")) {
      if (!needs(5, "RENEW key token milliseconds")) return;
      auto const ns = lifetime(words_[4], ns_of_millisecond);
      if (!ns) return refuse(not_an_integer);
      if (*ns <= 0) return refuse("ERR invalid expire time in 'synod renew' command");
      return tell(machine::kv_expire_if{bytes_of(words_[2]), bytes_of(words_[3]), *ns},
                  reply_form::one_or_zero);
    }
    if (same_word(sub, "session") && words_.size() > 2) return session(words_[2]);
    refuse(
        "ERR SYNOD knows STATUS, SNAPSHOT, BACKUP, NODES, REMOVE, TRANSFER, SESSION "
        "OPEN|CALL|KEEPALIVE|CLOSE, UNLOCK, "
        "RENEW");
  }
  bool needs(std::size_t words, char const* usage) {
    if (words_.size() == words) return true;
    refuse(std::string{"ERR wrong number of arguments: SYNOD "} + usage);
    return false;
  }

  template <class Body>
  void tell_sessions(Body const& body, reply_form form) {
    tell(body, form);
    bool const may_be_repeated = Body::verb == machine::session_verb::request ||
                                 Body::verb == machine::session_verb::keep_alive;
    into_.how = may_be_repeated ? synod::delivery::entry_at_least_once
                                : synod::delivery::entry_at_most_once;
  }

  void session(std::string_view what) {
    if (same_word(what, "open")) {
      if (!needs(4, "SESSION OPEN milliseconds")) return;
      auto const ns = lifetime(words_[3], ns_of_millisecond);
      if (!ns || *ns <= 0) return refuse(not_an_integer);
      machine::session_open open;
      open.timeout = synod::nanoseconds(static_cast<std::uint64_t>(*ns));
      return tell_sessions(open, reply_form::session_opened);
    }
    bool const call = same_word(what, "call");
    bool const keep = same_word(what, "keepalive");
    if (!call && !keep && !same_word(what, "close")) {
      return refuse("ERR SYNOD SESSION supports OPEN, CALL, KEEPALIVE and CLOSE");
    }
    if (call ? words_.size() < 7 : !needs(4, "SESSION KEEPALIVE|CLOSE id")) {
      if (call)
        refuse(
            "ERR wrong number of arguments: SYNOD SESSION CALL id sequence "
            "first_outstanding command…");
      return;
    }
    auto const id = number_in<std::uint64_t>(words_[3]);
    if (!id) return refuse(not_an_integer);
    if (call) return request(synod::log_index{*id});
    if (keep) {
      return tell_sessions(machine::session_keep_alive{synod::log_index{*id}},
                           reply_form::session_done);
    }
    tell_sessions(machine::session_close{synod::log_index{*id}}, reply_form::session_done);
  }

  void request(synod::log_index id) {
    auto const sequence = number_in<std::uint64_t>(words_[4]);
    auto const first = number_in<std::uint64_t>(words_[5]);
    if (!sequence || !first || *sequence == 0 || *first == 0) return refuse(not_an_integer);
    argument_list const inner = words_.subspan(6);
    command_info const* const info = find_command(inner[0]);
    if (info == nullptr || info->group == "connection" || info->group == "server") {
      return refuse("ERR SYNOD SESSION CALL requires a data command");
    }
    if (!info->takes(inner.size())) {
      return refuse(arity_error(info->name));
    }
    if (info->what == verb::synod && !same_word(inner[1], "unlock") &&
        !same_word(inner[1], "renew")) {
      return refuse("ERR SYNOD SESSION CALL requires a data command");
    }
    translation told;
    batch_limits in_one_message = limits_;
    in_one_message.response_mib = 0;
    translator{*info, inner, told, in_one_message, resp_}.run();
    if (!told.error.empty()) return refuse(std::move(told.error));
    if (told.form == reply_form::page) make_full_scan(told);  // the log takes no kv_scan
    machine::session_request body;
    body.session = id;
    body.sequence = *sequence;
    body.first_outstanding = *first;
    body.command = told.command;
    tell_sessions(body, told.form);
  }

  command_info const& info_;
  argument_list words_;
  translation& into_;
  batch_limits const& limits_;
  std::uint8_t resp_;
};

void render_number(reply_form form, machine::kv_response const& answer, reply_writer& reply) {
  bool const there = answer.status == machine::kv_status::ok;
  switch (form) {
    case reply_form::seconds_left:
    case reply_form::milliseconds_left: {
      if (!there) return reply.integer(-2);
      if (answer.number < -1) {
        std::int64_t const ms = far_ttl_code(answer.number);
        return reply.integer(form == reply_form::milliseconds_left ? ms : (ms + 500) / 1000);
      }
      if (answer.number < 0) return reply.integer(-1);
      if (form == reply_form::milliseconds_left) {
        return reply.integer((answer.number + ns_of_millisecond - 1) / ns_of_millisecond);
      }
      return reply.integer((answer.number + ns_of_second / 2) / ns_of_second);
    }
    case reply_form::one_or_zero: return reply.integer(there ? 1 : 0);
    default: return reply.integer(there ? answer.number : 0);
  }
}

using value_view = std::span<std::byte const>;

void render_value(std::optional<value_view> const& value, reply_writer& reply) {
  value ? reply.bulk(text_of_bytes(*value)) : reply.null();
}

void render_list(machine::kv_response const& answer, reply_writer& reply) {
  auto const list =
      synod::decode<std::vector<std::optional<value_view>>>(answer.value.value_or(value_view{}));
  if (!list) return reply.error("ERR the state machine's response cannot be decoded");
  reply.array(list->size());
  for (auto const& each : *list) render_value(each, reply);
}

void render_kv(reply_form form, std::span<std::byte const> bytes, reply_writer& reply) {
  using machine::kv_status;
  if (form == reply_form::watched) return reply.simple("OK");
  // A `kv_response` starts with its status. A session may have stored one for this sequence number.
  if (form >= reply_form::encoded && !bytes.empty() && bytes[0] > std::byte{' '})
    return reply.raw(text_of_bytes(bytes));
  auto const answer = synod::decode<machine::kv_response>(bytes);
  if (!answer) return reply.error("ERR the state machine's response cannot be decoded");
  switch (answer->status) {
    case kv_status::ok:
    case kv_status::absent:
    case kv_status::unmet: break;
    case kv_status::not_a_number: return reply.error(not_an_integer);
    case kv_status::overflow: return reply.error("ERR increment or decrement would overflow");
    case kv_status::key_too_large: return reply.error("ERR the key is too long");
    case kv_status::value_too_large:
      return reply.error(form == reply_form::values || form == reply_form::keys ||
                                 form == reply_form::scanned_keys || form == reply_form::page
                             ? "TOOLARGE the reply would exceed the maximum value size"
                             : "ERR the value is too long");
    case kv_status::full:
      return reply.error("OOM command not allowed: keys and values have reached their size limit");
    case kv_status::bad_lifetime: return reply.error("ERR invalid expire time");
    case kv_status::bad_command:
      return reply.error("ERR the state machine does not support this command");
  }
  bool const done = answer->status == kv_status::ok;
  switch (form) {
    case reply_form::ok:
    case reply_form::session_done: return reply.simple("OK");
    case reply_form::ok_or_null: return done ? reply.simple("OK") : reply.null();
    case reply_form::old_value:
    case reply_form::value: return render_value(answer->value, reply);
    case reply_form::scanned_keys:
    case reply_form::page:
    case reply_form::empty_page:
      reply.array(2);
      reply.bulk(std::to_string(form == reply_form::page ? answer->number : 0));
      return form == reply_form::empty_page ? reply.array(0) : render_list(*answer, reply);
    case reply_form::values:
    case reply_form::keys: return render_list(*answer, reply);
    case reply_form::length:
      return reply.integer(answer->value ? static_cast<std::int64_t>(answer->value->size()) : 0);
    case reply_form::type: return reply.simple(done && answer->number > 0 ? "string" : "none");
    default: return render_number(form, *answer, reply);
  }
}

void render_change(machine::session_status status, reply_writer& reply) {
  if (status == machine::session_status::ok) return reply.simple("OK");
  if (status == machine::session_status::stale)
    return reply.error("TRYAGAIN the membership has just changed: not executed");
  reply.error("ERR the cluster has rejected this list of nodes: not executed");
}

void render_session_error(machine::session_status status, reply_writer& reply) {
  using machine::session_status;
  switch (status) {
    case session_status::ok: return;
    case session_status::bad_command:
      return reply.error("ERR the state machine does not support this command");
    case session_status::no_session:
      return reply.error(
          "NOSESSION the session was never opened, was closed or has expired: "
          "not executed now");
    case session_status::stale:
      return reply.error("STALE this request was already acknowledged: not executed now");
    case session_status::too_many_sessions:
      return reply.error("TRYAGAIN too many sessions are open: not opened");
    case session_status::too_many_outstanding:
      return reply.error("TRYAGAIN too far ahead of first_outstanding: not executed");
    case session_status::over_quota:
    case session_status::disk_full: return reply.error("OOM not executed now");
    case session_status::bad_timeout:
      return reply.error("ERR the session timeout must be between 1 ms and the server's maximum");
    case session_status::reply_too_large:
      return reply.error("TOOLARGE executed once, but the reply is longer than sessions keep");
  }
}

std::uint64_t new_batch_id() {
  thread_local synod::splitmix64 random{synod::adapters::random_bits()};
  return random() | 1;
}

std::vector<byte_list> split_off_commands(command_batch& whole) {
  std::vector<byte_list> parts;
  for (; !whole.commands.empty(); ++whole.parts) {
    command_batch part = whole;
    part.kind = batch_kind::part;
    part.watched = {};
    part.commands = whole.commands.first(std::min(whole.commands.size(), batch_part_bytes));
    whole.commands = whole.commands.subspan(part.commands.size());
    parts.push_back(encode_batch(part));
  }
  std::reverse(parts.begin(), parts.end());
  return parts;
}

}  // namespace

void translate(command_info const& info, argument_list words, translation& into,
               batch_limits const& limits, std::uint8_t resp) {
  into.clear();
  translator{info, words, into, limits, resp}.run();
}

void translate_batch(command_batch batch, bool may_store, translation& into) {
  batch.unix_ms = wall_clock_ms();
  if (!may_store) batch.limits.quota_bytes = 0;
  if (batch.limits.response_mib != 0) batch.id = into.batch_id = new_batch_id();
  if (batch.kind == batch_kind::transaction &&
      batch.commands.size() + batch.watched.size() > max_transaction_bytes)
    into.parts = split_off_commands(batch);
  into.command = encode_batch(batch);
  into.only_reads = batch.kind == batch_kind::watch;
  into.replies_value = !into.only_reads;
  into.form = batch.kind == batch_kind::command ? reply_form::encoded : reply_form::transaction;
  if (batch.kind == batch_kind::watch) into.form = reply_form::watched;
}

void make_long_read(translation& asked, batch_limits const& limits, std::uint8_t resp) {
  auto words = split_list(*machine::key_list{std::span{asked.command}.subspan(1)}.next());
  words.insert(words.begin(), "mget");
  byte_list list;
  append_command(list, words);
  asked.clear();
  translate_batch({.limits = limits, .resp = resp, .commands = list}, false, asked);
  asked.only_reads = true;
}

bool is_too_long_read(translation const& asked, std::span<std::byte const> answer) {
  return asked.form == reply_form::values && asked.how == synod::delivery::question &&
         !answer.empty() &&
         answer.front() == static_cast<std::byte>(machine::kv_status::value_too_large);
}

bool forbid_storing(translation& asked) {
  auto batch = decode_batch(asked.command);
  if (!batch || batch->limits.quota_bytes == 0) return false;
  batch->limits.quota_bytes = 0;
  asked.command = encode_batch(*batch);
  return true;
}

void render(translation const& asked, std::span<std::byte const> answer, reply_writer& reply) {
  reply_form const form = asked.form;
  if (!synod::is_entry(asked.how)) return render_kv(form, answer, reply);
  auto const told = machine::read_response(answer);
  if (!told) return reply.error("ERR the state machine's response cannot be decoded");
  if (form == reply_form::nodes_changed) return render_change(told->status, reply);
  if (told->status != machine::session_status::ok) return render_session_error(told->status, reply);
  if (form == reply_form::session_opened) {
    return reply.integer(static_cast<std::int64_t>(told->session.value));
  }
  if (form == reply_form::session_done) return reply.simple("OK");
  render_kv(form, told->response, reply);
}

}  // namespace synod_server
